# The layout of the original system: every server and the client have a container and an address of their own.
# docs/operate/install.md#containers says how to use it.
name: bookstored

x-server: &server
  image: localhost/bookstored
  depends_on: {secrets: {condition: service_completed_successfully}}
  restart: unless-stopped
  stop_grace_period: 15s # more than process.drain-ms

services:
  catalog-0:
    <<: *server
    environment: {BOOKSTORED_ROLE: catalog, BOOKSTORED_ID: 0}
    networks: {shop: {ipv4_address: 172.18.0.20}}
    volumes:
      - &configuration ./bookstored.conf:/etc/bookstored/bookstored.conf:ro
      - &secrets secrets:/etc/bookstored/secrets
      - catalog-0:/var/lib/bookstored
  catalog-1:
    <<: *server
    environment: {BOOKSTORED_ROLE: catalog, BOOKSTORED_ID: 1}
    networks: {shop: {ipv4_address: 172.18.0.23}}
    volumes: [*configuration, *secrets, "catalog-1:/var/lib/bookstored"]
  order-0:
    <<: *server
    environment: {BOOKSTORED_ROLE: order, BOOKSTORED_ID: 0}
    networks: {shop: {ipv4_address: 172.18.0.21}}
    volumes: [*configuration, *secrets, "order-0:/var/lib/bookstored"]
  order-1:
    <<: *server
    environment: {BOOKSTORED_ROLE: order, BOOKSTORED_ID: 1}
    networks: {shop: {ipv4_address: 172.18.0.24}}
    volumes: [*configuration, *secrets, "order-1:/var/lib/bookstored"]
  frontend-0:
    <<: *server
    environment: {BOOKSTORED_ROLE: frontend, BOOKSTORED_ID: 0}
    networks: {shop: {ipv4_address: 172.18.0.22}}
    ports: ["127.0.0.1:3213:3213"]
    volumes: [*configuration, *secrets, "frontend-0:/var/lib/bookstored"]

  # Searches, looks up, buys and restocks at random, like the client of the original system.
  client:
    image: localhost/bookstored
    depends_on: [frontend-0]
    entrypoint: [bookstorectl, --admin-secret-file=/etc/bookstored/secrets/administrators, simulate]
    healthcheck: {disable: true}
    networks: {shop: {ipv4_address: 172.18.0.25}}
    volumes: [*configuration, *secrets]

  # Creates the secrets of a new shop and the permits to open it, and ends.
  secrets:
    image: localhost/bookstored
    entrypoint: [sh, -euc]
    command:
      - |
        [ ! -e cluster ] || exit 0
        rm -rf bookstore
        env -u BOOKSTORED_CONFIG bookstorectl init localhost >/dev/null
        mkdir -p /mnt/catalog/catalog-0/new-shop /mnt/order/order-0/new-shop
        mv bookstore/localhost/admin-secret administrators
        mv bookstore/localhost/secret cluster
        rm -r bookstore
    network_mode: none
    volumes: [*secrets, "catalog-0:/mnt/catalog", "order-0:/mnt/order"]
    working_dir: /etc/bookstored/secrets

networks:
  shop:
    name: bookstored
    ipam: {config: [{subnet: 172.18.0.0/16}]}

volumes: {secrets: , catalog-0: , catalog-1: , order-0: , order-1: , frontend-0: }

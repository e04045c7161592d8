# The live lab of docs/use/demo.md, on http://127.0.0.1:3280/. In the folder of the project:
#     docker compose -f scripts/container/lab.yaml up --build
name: bookstored-lab

services:
  lab:
    image: localhost/bookstored
    build: {context: ../.., dockerfile: scripts/container/Containerfile}
    entrypoint: [bookstorectl, demo, --listen=0.0.0.0]
    # The lab asks for no password, so only this host may reach it: the page, the shop, and its test payments.
    ports: ["127.0.0.1:3280-3282:3280-3282"]
    tmpfs: [/tmp]
    healthcheck: {disable: true}
    stop_grace_period: 40s # the customers wait for their answers, and then the processes drain

"""A mail server and a receiver of webhooks on loopback. They take everything, and only count it."""
import asyncio
import threading
from collections import Counter


class Receivers:
    """Serves on a thread until the process ends. `counts` has mails, mail connections and webhooks."""

    def __init__(self, mail_port: int, webhook_port: int) -> None:
        self.mail_port, self.webhook_port = mail_port, webhook_port
        self.counts: Counter[str] = Counter()
        loop = asyncio.new_event_loop()
        for serve, port in (self.take_mails, mail_port), (self.take_webhooks, webhook_port):
            loop.run_until_complete(asyncio.start_server(serve, '127.0.0.1', port))
        threading.Thread(target=loop.run_forever, daemon=True).start()

    async def take_mails(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self.counts['mail connections'] += 1
        writer.write(b'220 ready\r\n')
        try:
            while (line := await reader.readline()) and not line.startswith(b'QUIT'):
                if line.startswith(b'DATA'):
                    writer.write(b'354 go on\r\n')
                    await reader.readuntil(b'\r\n.\r\n')
                    self.counts['mails'] += 1
                writer.write(b'250 ok\r\n')
            writer.write(b'221 bye\r\n')
        except (asyncio.IncompleteReadError, ConnectionError):
            pass    # the shop has ended
        writer.close()

    async def take_webhooks(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        try:
            while True:
                head = (await reader.readuntil(b'\r\n\r\n')).lower()
                body = await reader.readexactly(int(head.split(b'content-length:')[1].split()[0]))
                self.counts['webhooks of orders' if b'"order.placed"' in body else 'other webhooks'] += 1
                writer.write(b'HTTP/1.1 204 No Content\r\n\r\n')
        except (asyncio.IncompleteReadError, ConnectionError):
            writer.close()

"""A mail server on loopback: Debian's aiosmtpd, which only Debian's own Python has, so it runs as a program.

It knows the user `shop`. It refuses mail for nobody@..., and takes the first mail for slow@... without ever saying so.
It answers typo@... as IONOS does, and defers grey@.... Like a strict Postfix, it refuses a short name in EHLO and the
sender unknown@... when it sees the recipient. It confirms mail for late@... after more than two minutes.

Quirks: `offers=MECHANISM` offers a login that always fails, and `only-offers=MECHANISM` no other. `refuses=EHLO` and
`refuses=RCPT` say when it refuses a greeting with the name books.example.
"""
import asyncio
import base64
import email
import email.policy
import json
import ssl
import subprocess
import sys
from pathlib import Path

PYTHON = '/usr/bin/python3'
USER, PASSWORD = 'shop', 'pass word:@/'
LATE_S = 125


class MailServer:
    """`folder` has cert.pem and key.pem. `tls`: starttls, optional (STARTTLS), smtps or none."""

    def __init__(self, folder, port):
        self.folder, self.port, self.popen = folder, port, None
        self.inbox = folder / 'inbox.jsonl'
        self.inbox.touch()

    @staticmethod
    def installed():
        return subprocess.run([PYTHON, '-c', 'import aiosmtpd'], capture_output=True).returncode == 0

    def start(self, tls='starttls', password=PASSWORD, quirks=()):
        self.stop()
        # -P: the modules of this folder must not hide those of the standard library.
        self.popen = subprocess.Popen([PYTHON, '-P', __file__, self.folder, str(self.port), tls, password, *quirks],
                                      stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
        assert self.popen.stdout.readline() == b'listening\n'

    def stop(self):
        if self.popen:
            self.popen.kill()
            self.popen.communicate()
            self.popen = None

    def mails(self, to=None):
        """The parsed messages; each has an `envelope` with from, to, ehlo, tls and authenticated."""
        found = []
        for line in self.inbox.read_text().split('\n')[:-1]:
            envelope = json.loads(line)
            message = email.message_from_string(envelope.pop('content'), policy=email.policy.default)
            if message['Content-Transfer-Encoding'] == 'base64':    # MIME has CRLF; a reader shows its own line ends
                body = message.get_payload(decode=True).replace(b'\r\n', b'\n')
                message.set_payload(base64.encodebytes(body).decode())
            message.envelope = envelope
            found.append(message)
        return [message for message in found if to is None or message.envelope['to'] == [to]]


class Handler:
    def __init__(self, inbox, quirks):
        self.inbox, self.was_slow, self.quirks = inbox, False, quirks

    async def handle_EHLO(self, server, session, envelope, name, answers):
        if self.quirks.get('refuses') == 'EHLO' and name == 'books.example':
            return ['550 You are not me']
        session.host_name = name
        if only := self.quirks.get('only-offers'):
            return [f'250-AUTH {only}' if line.startswith('250-AUTH') else line for line in answers]
        return [f'{line} {self.quirks.get("offers", "")}' if line.startswith('250-AUTH') else line for line in answers]

    async def handle_HELO(self, server, session, envelope, name):
        return '550 You are not me'

    async def handle_RCPT(self, server, session, envelope, address, options):
        if self.quirks.get('refuses') == 'RCPT' and session.host_name == 'books.example':
            return '554 5.7.1 <books.example>: Helo command rejected: Access denied'
        if '.' not in session.host_name:
            return f'504 5.5.2 <{session.host_name}>: Helo command rejected: need fully-qualified hostname'
        if envelope.mail_from.startswith('unknown@'):
            return f'550 5.1.0 <{envelope.mail_from}>: Sender address rejected: User unknown'
        if address.startswith('typo@'):
            return '556-Requested action not taken: domain does not accept mail\r\n556 invalid DNS MX'
        if address.startswith('grey@'):
            return '451 Requested action aborted: local error in processing'
        if address.startswith('nobody@'):
            return f'550 5.1.1 <{address}>: no such user'
        envelope.rcpt_tos.append(address)
        return '250 OK'

    async def handle_DATA(self, server, session, envelope):
        if envelope.rcpt_tos[0].startswith('filtered@'):
            return '554 5.7.1 message refused'
        with self.inbox.open('a') as inbox:
            print(json.dumps({'from': envelope.mail_from, 'to': envelope.rcpt_tos, 'ehlo': session.host_name,
                              'tls': server.transport.get_extra_info('ssl_object') is not None,
                              'authenticated': bool(session.authenticated),
                              'content': envelope.content.decode('ascii').replace('\r\n', '\n')}), file=inbox)
        if envelope.rcpt_tos[0].startswith('slow@') and not self.was_slow:
            self.was_slow = True
            await asyncio.Event().wait()
        if envelope.rcpt_tos[0].startswith('late@'):
            await asyncio.sleep(LATE_S)
        return '250 OK'


async def serve(folder, port, tls, password, *quirks):
    from aiosmtpd.smtp import SMTP, AuthResult

    def authenticate(server, session, envelope, mechanism, given):
        return AuthResult(success=(given.login, given.password) == (USER.encode(), password.encode()), handled=False)

    context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
    context.load_cert_chain(folder / 'cert.pem', folder / 'key.pem')
    handler = Handler(folder / 'inbox.jsonl', dict(quirk.split('=') for quirk in quirks))
    starttls = tls == 'starttls'
    server = await asyncio.get_running_loop().create_server(
        lambda: SMTP(handler, hostname='localhost', tls_context=context if starttls or tls == 'optional' else None,
                     auth_require_tls=starttls, authenticator=authenticate),
        '127.0.0.1', port, ssl=context if tls == 'smtps' else None)
    print('listening', flush=True)
    await server.serve_forever()


if __name__ == '__main__':
    asyncio.run(serve(Path(sys.argv[1]), int(sys.argv[2]), *sys.argv[3:]))

"""A client that is generated from the frontend's /openapi.json: a linter accepts the document, a generator makes a TypeScript client, and
that client buys a book. Needs Node 26 or later with npm, and the packages below from npm's registry; skipped without them."""
import json
import os
import shutil
import subprocess
import tempfile
import unittest
import uuid
from pathlib import Path

from support import npm
from support.shop import Shop

PACKAGES = ('@redocly/cli@2.101.1', 'oazapfts@7.5.0', '@oazapfts/runtime@1.2.0', 'typescript@7.1.2')
BUYER = '''
import { createOrder, createReservation, defaults, getOrder, listBooks } from "./shop";
declare const process: { argv: string[] };

defaults.baseUrl = process.argv[2];

async function buy(): Promise<void> {
    const page = await listBooks({ topic: "ds" });
    if (page.status !== 200) throw new Error(page.data.detail);
    const book = page.data.books[0];
    const bought = await createOrder({ lines: [{ item: book.id, quantity: 2 }] }, { idempotencyKey: process.argv[3] });
    if (bought.status !== 201) throw new Error(bought.data.detail);
    const { order, key, total } = bought.data;
    const read = await getOrder(order, { idempotencyKey: key });
    if (read.status !== 200) throw new Error(read.data.detail);
    const held = await createReservation({ lines: [{ item: book.id }] });
    if (held.status !== 201) throw new Error(held.data.detail);
    const second = await createOrder({ reservation: held.data.reservation });
    if (second.status !== 201 || second.data.total !== held.data.total) throw new Error(JSON.stringify(second.data));
    const hidden = await getOrder(order);
    console.log(`${read.data.lines[0].title}: ${total === 2 * book.cost}, then ${hidden.status}`);
}

void buy();
'''


class GeneratedClient(unittest.TestCase):
    def run_node(self, *command):
        """The output of the command, which must succeed."""
        offline = {**os.environ, 'REDOCLY_TELEMETRY': 'off', 'REDOCLY_SUPPRESS_UPDATE_NOTICE': 'true'}
        done = subprocess.run(command, env=offline, cwd=self.folder, capture_output=True, text=True, timeout=600)
        self.assertEqual(0, done.returncode, done.stdout + done.stderr)
        return done.stdout

    def test_a_client_made_from_the_document_buys_a_book(self):
        self.folder = Path(tempfile.mkdtemp(prefix='bookstored-client-'))
        self.addCleanup(shutil.rmtree, self.folder, ignore_errors=True)
        npm.install(self.folder, *PACKAGES)

        with Shop(catalogs=1, orders=1, frontends=1, credentials=True) as shop:
            shop.start()
            (self.folder / 'openapi.json').write_bytes(shop.get('/openapi.json').body)
            (self.folder / 'buyer.ts').write_text(BUYER)
            tools = self.folder / 'node_modules' / '.bin'
            lint = json.loads(self.run_node(tools / 'redocly', 'lint', '--format=json', 'openapi.json'))
            self.assertEqual([], lint['problems'])
            self.run_node(tools / 'oazapfts', 'openapi.json', 'shop.ts')
            self.run_node(tools / 'tsc', '--strict', '--skipLibCheck', '--target', 'es2022', '--lib', 'es2022,dom', '--module', 'commonjs', 'buyer.ts')
            said = self.run_node('node', 'buyer.js', f'http://{shop.frontend().address}', str(uuid.uuid4()))
            self.assertEqual('How to get a good grade in 677 in 20 minutes a day: true, then 404\n', said)


if __name__ == '__main__':
    unittest.main()

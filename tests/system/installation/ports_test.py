"""Tests that run at the same time must not share ports: their requests would reach each other's shops."""
import socket
import unittest

from support.network import needs_network
from support.shop import free_ports


class Ports(unittest.TestCase):
    def test_a_block_from_another_network_namespace_is_not_used_here(self):
        needs_network(lambda _: free_ports(1))(self)
        port, = free_ports(1)
        with socket.socket() as other, self.assertRaises(OSError, msg='nobody holds the first port of the block'):
            other.bind(('127.0.0.1', port - port % 50))


if __name__ == '__main__':
    unittest.main()

"""Forwards a loopback port to a TLS server, for clients that are built without TLS.

Usage: tls_tunnel.py HOST PORT CA CERTIFICATE KEY. It verifies the server, prints its own port, and runs until it is terminated.
"""

import asyncio
import ssl
import sys
from contextlib import closing, suppress


async def copy(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    """Copies one direction of a connection until it ends."""
    with suppress(OSError), closing(writer):
        while data := await reader.read(1 << 16):
            writer.write(data)
            await writer.drain()


async def serve(host: str, port: str, authority: str, certificate: str, key: str) -> None:
    """Opens one TLS connection, with a client certificate, per accepted connection."""
    context = ssl.create_default_context(cafile=authority)
    context.load_cert_chain(certificate, key)

    async def forward(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with suppress(OSError), closing(writer):
            server_reader, server_writer = await asyncio.open_connection(host, port, ssl=context)
            await asyncio.gather(copy(reader, server_writer), copy(server_reader, writer))

    server = await asyncio.start_server(forward, "127.0.0.1", 0)
    print(server.sockets[0].getsockname()[1], flush=True)
    await server.serve_forever()


if __name__ == "__main__":
    asyncio.run(serve(*sys.argv[1:]))

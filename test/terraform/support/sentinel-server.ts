import { createServer, type AddressInfo } from 'node:net';

/** Starts a server that only counts connections. It stands for a backend that the engine must never contact. */
export async function startSentinelServer(): Promise<{
  host: string;
  connections: () => number;
  close: () => void;
}> {
  let connections = 0;
  const server = createServer((socket) => {
    connections += 1;
    socket.destroy();
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  return { host: `127.0.0.1:${port}`, connections: () => connections, close: () => void server.close() };
}

import { createServer, type AddressInfo, type Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import { onTestFinished } from 'vitest';

interface SmtpServer {
  port: number;
  mails: string[];
  logins: string[];
  greetings: string[];
}

/** Starts a minimal SMTP server: greeting, STARTTLS, PLAIN login and one message. */
export async function startSmtpServer(
  options: { tls?: { key: string; cert: string }; refuse?: { command: string; answer: string } } = {},
): Promise<SmtpServer> {
  const state: SmtpServer = { port: 0, mails: [], logins: [], greetings: [] };
  const handleSession = (socket: Socket, secure: boolean): void => {
    let data: string | undefined;
    let rest = '';
    const reply = (line: string): void => void socket.write(`${line}\r\n`);
    socket.on('error', () => undefined);
    socket.on('data', (chunk: Buffer) => {
      const lines = (rest + chunk.toString()).split('\r\n');
      rest = lines.pop() ?? '';
      for (const line of lines) {
        if (data !== undefined) {
          if (line === '.') {
            state.mails.push(data);
            data = undefined;
            reply('250 2.0.0 queued');
          } else data += `${line}\n`;
          continue;
        }
        const command = line.split(' ')[0]?.toUpperCase() ?? '';
        if (options.refuse?.command === command) reply(options.refuse.answer);
        else if (command === 'EHLO') {
          state.greetings.push(line.slice('EHLO '.length));
          const offers = secure || options.tls === undefined ? ['AUTH PLAIN'] : ['STARTTLS'];
          reply(`250-test\r\n250 ${offers.join(' ')}`);
        } else if (command === 'STARTTLS' && options.tls === undefined) reply('502 not here');
        else if (command === 'STARTTLS') {
          reply('220 go');
          socket.removeAllListeners('data');
          handleSession(new TLSSocket(socket, { isServer: true, ...options.tls }), true);
          return;
        } else if (command === 'AUTH') {
          state.logins.push(Buffer.from(line.split(' ')[2] ?? '', 'base64').toString());
          reply('235 welcome');
        } else if (command === 'DATA') {
          data = '';
          reply('354 go on');
        } else reply(command === 'QUIT' ? '221 bye' : '250 fine');
      }
    });
    if (!secure) reply('220 test ready');
  };
  const server = createServer((socket) => handleSession(socket, false));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => void server.close());
  state.port = (server.address() as AddressInfo).port;
  return state;
}

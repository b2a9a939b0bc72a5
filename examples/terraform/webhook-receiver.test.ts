import { spawn, type ChildProcess } from 'node:child_process';
import { createHmac } from 'node:crypto';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

const SECRET = 'of the test';
const lines: string[] = [];
let receiver: ChildProcess;
let url: string;

beforeAll(async () => {
  receiver = spawn(process.execPath, [fileURLToPath(new URL('webhook-receiver.mjs', import.meta.url))], {
    env: { PATH: process.env.PATH, SECRET, PORT: '0' },
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const output = createInterface({ input: receiver.stdout! });
  const [first] = (await once(output, 'line')) as [string];
  url = `http://127.0.0.1:${/\d+$/.exec(first)?.[0]}`;
  output.on('line', (line) => lines.push(line));
});
afterAll(() => {
  receiver.kill();
});

async function deliver(body: string, signature: string): Promise<number> {
  const headers = { 'x-iac-event': 'task_completed', 'x-iac-signature': signature };
  const response = await fetch(url, { method: 'POST', headers, body });
  await response.text();
  return response.status;
}

describe('the example webhook receiver', () => {
  it('accepts and prints a request that is signed with its key', async () => {
    const body = '{"event": "task_completed"}';
    const signature = `sha256=${createHmac('sha256', SECRET).update(body).digest('hex')}`;
    expect(await deliver(body, signature)).toBe(200);
    await expect.poll(() => lines).toEqual([`task_completed ${body}`]);
  });

  it.each(['', 'sha256=00', `sha256=${'0'.repeat(64)}`])(
    'rejects an invalid signature: %j',
    async (signature) => {
      expect(await deliver('{}', signature)).toBe(401);
      expect(lines).toHaveLength(1);
    },
  );
});

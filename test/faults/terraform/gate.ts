/** A run task that passes every run after a short delay and retries its callback until it is received. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';

interface TaskRequest {
  access_token: string;
  task_result_callback_url: string;
}

const PASSED = JSON.stringify({ data: { type: 'task-results', attributes: { status: 'passed' } } });
/** Long enough for status to show the stage. */
const DELAY_MS = 1200;

/**
 * Serves until the signal aborts.
 * @returns the task's URL
 */
export async function startGate(signal: AbortSignal): Promise<string> {
  async function pass({ access_token: token, task_result_callback_url: url }: TaskRequest): Promise<void> {
    const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/vnd.api+json' };
    while (!signal.aborted && url.startsWith('http://127.0.0.1')) {
      await sleep(DELAY_MS);
      const answer = await fetch(url, { method: 'PATCH', headers, body: PASSED }).catch(() => undefined);
      if (answer !== undefined && answer.status < 429) return;
    }
  }
  const server = createServer((request, response) => {
    json(request)
      .then((body) => {
        response.end();
        return pass(body as TaskRequest);
      })
      .catch(() => response.destroy());
  }).listen({ port: 0, host: '127.0.0.1', signal });
  await once(server, 'listening');
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
}

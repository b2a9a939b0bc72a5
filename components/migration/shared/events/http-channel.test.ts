import { expect, it, onTestFinished } from 'vitest';
import { freePort } from '../../../../runtime/free-port.js';
import { PeerUnavailableError, SendRejectedError, type EventDelivery } from './channel.js';
import { httpConfigSchema, openHttpChannel } from './http-channel.js';

it('identifies the sender by its token, and distinguishes retryable from permanent errors [M9.2]', async () => {
  const port = await freePort();
  const url = `http://127.0.0.1:${port}/`;
  const received: EventDelivery[] = [];
  const channel = await openHttpChannel(
    { host: '127.0.0.1', port, peers: { self: { url, token: 'secret' } } },
    (delivery) =>
      delivery.event?.subject === 'busy'
        ? Promise.reject(new Error('unavailable'))
        : Promise.resolve(void received.push(delivery)),
  );
  onTestFinished(() => channel.close());
  const event = { type: 'test', source: 'a', migrationid: 'id', data: { n: 1 } };
  const post = async (token: string, body: string): Promise<number> =>
    (await fetch(url, { method: 'POST', headers: { authorization: `Bearer ${token}` }, body })).status;

  await channel.send('self', event);
  expect(received).toMatchObject([{ via: 'self', event }]);
  await expect(channel.send('self', { ...event, subject: 'busy' })).rejects.toThrow(PeerUnavailableError);
  await expect(channel.send('nobody', event)).rejects.toThrow(SendRejectedError);
  expect([
    await post('wrong', '{}'),
    await post('secret', 'not JSON'),
    await post('secret', 'x'.repeat(10 << 20)),
  ]).toEqual([401, 400, 413]);
});

it.each(['http://agent.example.com', 'http://localhost:1@agent.example.com'])(
  'refuses to send a token unencrypted to %s',
  (url) => {
    expect(
      httpConfigSchema.safeParse({ port: 1, peers: { a: { url, token: 'x'.repeat(32) } } }).success,
    ).toBe(false);
  },
);

import type { ServerResponse } from 'node:http';
import { afterEach, describe, expect, it } from 'vitest';
import { createPacedReporter } from '../../attempt/paced-reports.js';
import { closeServers, send, serve } from './testing/requests.js';

afterEach(closeServers);

const POLL = { until: 'response.json.role == "primary"', interval: '200ms' };

/** Gives each request the next answer, and all later ones the last. */
const answering = (...answers: ((response: ServerResponse) => void)[]) =>
  serve((_request, response) => (answers.length > 1 ? answers.shift()! : answers[0]!)(response));
const json =
  (value: object, status = 200) =>
  (response: ServerResponse) =>
    response.writeHead(status).end(JSON.stringify(value));

describe('a poll', () => {
  it.each(['response.headers["x-role"]', 'response["headers"]["x-role"]'])(
    'notices a change of %s in an otherwise equal response [S8.6]',
    async (role) => {
      const as = (value: string) => (response: ServerResponse) =>
        response.writeHead(200, { 'X-Role': value }).end('{}');
      const { url, seen } = await answering(as('replica'), as('replica'), as('primary'));
      expect(await send({ url, ...POLL, until: `${role} == "primary"` })).toMatchObject({
        kind: 'succeeded',
      });
      expect(seen).toHaveLength(3);
    },
  );

  it('reports a failWhen that could not be evaluated on the last response [S8.8]', async () => {
    const { url } = await answering(json({ role: 'primary' }));
    expect(await send({ url, ...POLL, failWhen: 'response.json.sucess == false' })).toMatchObject({
      kind: 'succeeded',
      message: expect.stringMatching(/failWhen could not be evaluated: .*sucess/),
    });
  });

  it.each([
    [2, '!has(response.json.pending)', 5],
    [1, 'response.status == 401', 5],
    [1, '!has(response.json.pending)', 4],
  ])(
    'needs %i requests if the first gets a 401: %s in revision %i [S8.6]',
    async (count, until, revision) => {
      const { url, seen } = await answering(json({ error: 'token expired' }, 401), json({}));
      expect(await send({ url, ...POLL, until }, { revision })).toMatchObject({ kind: 'succeeded' });
      expect(seen).toHaveLength(count);
    },
  );

  it('waits while failWhen cannot test a value, but not for one that is absent [S8.8]', async () => {
    const { url, seen } = await answering(json({ lag: '120' }), (response) => response.end('ok'));
    const poll = { url, ...POLL, until: 'response.status == 200', failWhen: 'response.json.lag > 60' };
    expect(await send(poll, { revision: 5 })).toMatchObject({ kind: 'succeeded' });
    expect(seen).toHaveLength(2);
  });

  it('continues through errors and missing fields, each time with a new key [S8.6]', async () => {
    const { url, seen } = await answering(
      (response) => response.destroy(),
      json({}, 404),
      (response) => response.end('<html>'),
      json({ role: 'primary', timeline: 2 }),
    );
    const result = await send({ url, ...POLL }, { outputs: { timeline: 'response.json.timeline' } });
    expect(result).toMatchObject({
      kind: 'succeeded',
      message: expect.stringContaining('after 4 requests'),
      outputs: { values: { timeline: 2 } },
    });
    expect(new Set(seen.map(({ headers }) => headers['idempotency-key'])).size).toBe(4);
  });

  it('fails for good at its timeout, with the count and the last answer [S8.7]', async () => {
    const { url } = await answering(json({ role: 'replica' }));
    expect(await send({ url, ...POLL }, { timeoutMs: 1500 })).toMatchObject({
      kind: 'failed',
      reason: 'Timeout',
      effect: 'None',
      message: expect.stringMatching(
        /did not hold within 1.5s; \d+ requests?, the last: GET .* returned 200 .*replica/,
      ),
    });
  });

  it('asks only once more, just before its timeout, if Retry-After is longer [S8.6]', async () => {
    const { url, seen } = await answering((response) =>
      response.writeHead(429, { 'Retry-After': '60' }).end(),
    );
    expect(await send({ url, ...POLL }, { timeoutMs: 4000 })).toMatchObject({
      reason: 'Timeout',
      message: expect.stringContaining('Retry-After 1m'),
    });
    expect(seen).toHaveLength(2);
  });

  it('sends a second request if the first would use up the timeout [S8.6]', async () => {
    const { url } = await answering(() => undefined, json({ role: 'primary' }));
    expect(await send({ url, ...POLL }, { timeoutMs: 3000 })).toMatchObject({ kind: 'succeeded' });
  });

  it('ends when failWhen holds, but not while it cannot be evaluated [S8.8]', async () => {
    const { url, seen } = await answering(json({}), json({ state: 'crashed' }));
    const result = await send({ url, ...POLL, failWhen: 'response.json.state == "crashed"' });
    expect(result).toMatchObject({ kind: 'failed', reason: 'ResponseRejected' });
    expect(seen).toHaveLength(2);
  });

  it('that resumes after its timeout reads once more, but writes nothing [S8.7]', async () => {
    const { url, seen } = await answering(json({ role: 'primary' }));
    const late = { timeoutMs: 10_000, attempt: { elapsedMs: 20_000, remembered: { requests: 9 } } };
    expect(await send({ url, ...POLL, method: 'POST', pollUnsafe: true }, late)).toMatchObject({
      reason: 'Timeout',
      effect: 'Unknown',
    });
    expect(seen).toHaveLength(0);
    expect((await send({ url, ...POLL }, late)).message).toContain('after at least 10 requests');
  });

  it('rejects a method that renders to POST [S8.6]', async () => {
    const { url, seen } = await answering(json({}));
    const result = await send({ url, ...POLL, method: '{{ .params.m }}' }, { params: { m: 'POST' } });
    expect(result).toMatchObject({ reason: 'InvalidMethod', message: expect.stringContaining('pollUnsafe') });
    expect(seen).toHaveLength(0);
  });

  it('stops when it is cancelled', async () => {
    const cancel = new AbortController();
    const { url } = await answering(() => cancel.abort('cancelled'));
    expect(await send({ url, ...POLL }, { signal: cancel.signal })).toMatchObject({
      kind: 'interrupted',
      effect: 'None',
    });
  });
});

it('reports a day of polling in a few messages, and a changed answer soon [S8.7]', () => {
  let now = 0;
  const reported: number[] = [];
  const report = createPacedReporter({ reportProgress: () => reported.push(now) }, () => now);
  for (; now <= 86_400; now += 1) {
    const seconds = now;
    now *= 1000;
    report(seconds < 600 ? '503' : '200', `${seconds} requests`);
    now = seconds;
  }
  expect(reported.length).toBeLessThan(20);
  expect(reported).toEqual(expect.arrayContaining([2000, 600_000]));
});

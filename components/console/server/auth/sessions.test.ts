import { randomBytes } from 'node:crypto';
import { IncomingMessage, ServerResponse } from 'node:http';
import { Socket } from 'node:net';
import { Readable } from 'node:stream';
import { expect, it, vi } from 'vitest';
import { createCipher } from './cipher.js';
import { readIssuerProblem } from './issuer-errors.js';
import { packJson, unpackJson } from './pack.js';
import { createRefresher } from './refresh.js';
import { createSessions } from './sessions.js';

/** Sealed by the cipher of release 0.2.0, with the same key, at time 0. */
const EARLIER_COOKIE =
  '7MzYd8PMBkpZn0bysviawaPGgrjaB6Dou5dwNGrI0W1ldVm87D12EEGkl3AUd97D7btH59Z7SZR_Hd08LpLQVPGuFWY_gCHsaKerHusD_2_4avrpsQBaQbtYwNG5Lz-1p4hWeWCXVGWHUTHezwBxYDfRJMhMtPjaz1Od3OusG-q4Vg';

function setUp() {
  const clock = { now: 0 };
  const now = () => clock.now;
  const sessions = createSessions({
    url: new URL('https://dr.example.com'),
    cipher: createCipher('k'.repeat(32)),
    now,
  });
  const signIn = (token = 'first') => {
    const exchange = createExchange('');
    sessions.store(
      exchange,
      sessions.prepare({ method: 'oidc', token }, 'ada', { lifetimeMs: 600_000, refreshToken: 'r1' }),
    );
    return listCookies(exchange).join('; ');
  };
  return { clock, now, sessions, signIn };
}

const createExchange = (cookie: string) => ({
  request: Object.assign(Readable.from([Buffer.from('{}')]), {
    method: 'POST',
    headers: { cookie },
  }) as IncomingMessage,
  response: new ServerResponse(new IncomingMessage(new Socket())),
  path: '/',
  query: new URLSearchParams(),
});

const listCookies = ({ response }: { response: ServerResponse }) =>
  [response.getHeader('set-cookie') ?? []].flat().map((line) => String(line).split(';')[0]);

it('opens the cookie of the last release [O10.2]', () => {
  const session = setUp().sessions.require(createExchange(`__Host-drover-session=${EARLIER_COOKIE}`));
  expect(session).toMatchObject({ user: 'ada', credential: { method: 'oidc', token: 'earlier' } });
});

it.each([0, 1, 2, 3])('packs any text without loss (%i) [O10.2]', (extra) => {
  const run = randomBytes(3000).toString('base64url').slice(extra);
  const value = { token: `${run}.${run}==`, user: `张\n${'_'.repeat(70)}\ud800"${run.slice(0, 65)}` };
  expect(unpackJson(packJson(value))).toEqual(value);
});

it('ignores a leftover part, and rejects a session that lacks one [O10.2]', () => {
  const { sessions, signIn } = setUp();
  const cookie = signIn(randomBytes(4000).toString('base64url'));
  expect(sessions.require(createExchange(`${cookie}; __Host-drover-session3=old`)).user).toBe('ada');
  expect(() => sessions.require(createExchange(cookie.split('; ')[0]))).toThrow('not valid');
});

it('extends a session without repeating its refresh token, for at most eight hours [O10.14]', () => {
  const { clock, sessions, signIn } = setUp();
  const cookie = signIn();
  let activity = '';
  const useAt = (minutes: number) => {
    clock.now = minutes * 60_000;
    const exchange = createExchange(`${cookie}; ${activity}`);
    sessions.open(exchange);
    activity = listCookies(exchange).join('; ');
  };
  for (let minutes = 50; minutes < 480; minutes += 50) useAt(minutes);
  expect(activity).toMatch(/^__Host-drover-activity=[\w-]+$/);
  expect(() => useAt(480)).toThrow('has ended');
});

it('asks the issuer once for calls that overlap or repeat [O10.14]', async () => {
  const { clock, now, sessions, signIn } = setUp();
  const refresh = vi.fn().mockResolvedValue({
    kind: 'granted',
    tokens: { token: 'second', lifetimeMs: 600_000, refreshToken: 'r2' },
  });
  const refresher = createRefresher({ sessions, now } as never, { refresh } as never);
  const cookie = signIn();
  const call = async () => {
    const exchange = createExchange(cookie);
    await refresher.refresh(exchange);
    return sessions.require(createExchange(listCookies(exchange).join('; '))).refresh.token;
  };
  clock.now = 500_000;
  expect([...(await Promise.all([call(), call()])), await call()]).toEqual(['r2', 'r2', 'r2']);
  expect(refresh.mock.calls).toEqual([['r1']]);
});

it('keeps a refresh token that the issuer repeats out of the log [O10.11]', async () => {
  const error = Object.assign(new Error('refused'), {
    error: 'invalid_grant',
    error_description: 'Invalid token: r1',
  });
  expect(await readIssuerProblem(error, ['r1', undefined])).toEqual({
    code: 'invalid_grant',
    message: 'refused: invalid_grant: Invalid token: [redacted]',
  });
});

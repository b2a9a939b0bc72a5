import { randomUUID } from 'node:crypto';
import { failed } from 'drover/operator';
import { expect, it } from 'vitest';
import { observeRoot } from './credentials.js';

/** A standby that names the Secret `own`, whose primary names `primary`. */
function createStandby(password: string) {
  const secrets: Record<string, string> = { own: 'a', primary: 'b' };
  const database = { password, denials: 0 };
  const spec = { credentials: { root: 'own' }, source: { tenant: 'p' } };
  const object = { metadata: { uid: randomUUID() }, spec, status: { credentials: { root: 'own' } } };
  const primary = { spec: { credentials: { root: 'primary' } } };
  const get = (_type: unknown, name: string) =>
    Promise.resolve({ data: { password: btoa(secrets[name] ?? '') } });
  function logIn(secret: string): Promise<boolean> {
    if (secrets[secret] === database.password) return Promise.resolve(true);
    database.denials += 1;
    return Promise.reject(failed('AccessDenied', 'denied'));
  }
  const db = {
    as: (_user: string, _tenant: string, secret: string) => Promise.resolve({ read: () => logIn(secret) }),
  };
  async function sweepFiveTimes(): Promise<[secret: string, denials: number]> {
    for (let count = 0; count < 5; count += 1)
      object.status.credentials.root =
        (
          await observeRoot(
            { object, spec, get } as never,
            { object, db, row: {} } as never,
            [primary] as never,
          )
        ).secret ?? '';
    return [object.status.credentials.root, database.denials];
  }
  return { secrets, database, sweepFiveTimes };
}

it("[F7.23] a standby's own Secret fails once, and takes effect when it has the password", async () => {
  const { secrets, sweepFiveTimes } = createStandby('b');
  expect(await sweepFiveTimes()).toEqual(['primary', 1]);
  secrets.own = 'b';
  expect(await sweepFiveTimes()).toEqual(['own', 1]);
});

it('[F7.23] a password that changes in the database is followed at once', async () => {
  const { database, sweepFiveTimes } = createStandby('a');
  expect(await sweepFiveTimes()).toEqual(['own', 0]);
  database.password = 'b';
  expect(await sweepFiveTimes()).toEqual(['primary', 1]);
});

it('[F7.23] if no Secret has the password, each and the empty one are tried once, and a correction takes effect', async () => {
  const { secrets, sweepFiveTimes } = createStandby('c');
  expect(await sweepFiveTimes()).toEqual(['own', 3]);
  secrets.primary = 'c';
  expect(await sweepFiveTimes()).toEqual(['primary', 3]);
});

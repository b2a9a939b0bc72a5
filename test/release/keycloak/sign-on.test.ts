/** The console in Chromium, with a real Keycloak and a real API server that trusts it. */
import { rm, writeFile } from 'node:fs/promises';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { dataPaths } from '../../../local/data/paths.js';
import { readState } from '../../../local/data/state.js';
import { stopProcess } from '../../../local/processes/processes.js';
import { startConsole, type ConsoleProcess } from '../../../scripts/console-process.js';
import { reservePort } from '../../../scripts/test-port.js';
import { button, see, useBrowser } from '../../console/support/browser.js';
import { poll } from '../../support/poll.js';
import { servers } from '../../support/servers.js';
import { repairStack } from '../../support/stack-processes.js';
import { http, openStack, type Stack } from '../../support/stack.js';
import { startKeycloak, USER } from './keycloak.js';
import { GROUP } from '../../../api/core/group.js';

const RBAC = 'rbac.authorization.k8s.io';
const openPage = useBrowser();
let keycloak: Awaited<ReturnType<typeof startKeycloak>>;
let stack: Stack;
let site: ConsoleProcess;
const paths = () => dataPaths(servers.dataDir);

async function restartApiServer() {
  await stopProcess((await readState(paths().state)).processes.apiserver, 0);
  await repairStack();
}

beforeAll(async () => {
  const port = String(await reservePort());
  keycloak = await startKeycloak(`http://127.0.0.1:${port}`, 15);
  await writeFile(paths().authentication, JSON.stringify(keycloak.authentication));
  await restartApiServer();
  stack = await openStack('keycloak');
  site = await startConsole(servers.kubeconfig, { port, 'sign-in': 'oidc', ...keycloak.flags });
  await stack.kube.create({
    apiVersion: `${RBAC}/v1`,
    kind: 'ClusterRoleBinding',
    metadata: { name: stack.namespace },
    roleRef: { apiGroup: RBAC, kind: 'ClusterRole', name: 'drover-operator' },
    subjects: [{ kind: 'User', name: `oidc:${USER.name}` }],
  });
}, 900_000);

afterAll(async () => {
  await Promise.all([
    site?.kill(),
    stack?.close(),
    keycloak?.close(),
    rm(paths().authentication, { force: true }),
  ]);
  await restartApiServer();
});

async function signIn(path: string): Promise<Page> {
  const page = await openPage({ ignoreHTTPSErrors: true });
  await page.goto(site.url + path);
  await page.getByRole('link', { name: 'Sign in with single sign-on' }).click();
  await page.locator('#username').fill(USER.name);
  await page.locator('#password').fill(USER.password);
  await page.locator('#kc-login').click();
  await see(page, `oidc:${USER.name}`, '.top');
  return page;
}

it('signs in, stays live on rotated refresh tokens, and ends when Keycloak revokes the session [O10.1] [O10.14]', async () => {
  const page = await signIn(`/lists/${GROUP}/drplans`);
  expect(site.log()).toContain('"canRefresh":true');
  await poll(async () => (await keycloak.countEvents('REFRESH_TOKEN')) >= 3);
  await stack.simplePlan('after-refresh', [http('call', 'http://127.0.0.1:1/')]);
  await see(page, 'after-refresh');
  expect(await keycloak.countEvents('REFRESH_TOKEN_ERROR')).toBe(0);

  await keycloak.endSessions();
  await see(page, 'The identity provider has ended or revoked your session.');
  expect(site.log()).toMatch(/invalid_grant.*refused a refresh token/);
});

it('revokes the refresh token at a sign-out [O10.14]', async () => {
  await button(await signIn('/account'), 'Sign out').click();
  await expect.poll(() => keycloak.countEvents('REVOKE_GRANT'), { timeout: 60_000 }).toBe(1);
});

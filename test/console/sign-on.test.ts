/** Single sign-on in Chromium, with two replicas behind nginx and an issuer that rotates refresh tokens. */
import { randomBytes } from 'node:crypto';
import type { Page } from 'playwright-core';
import { describe, expect, it } from 'vitest';
import { pollFor } from '../support/poll.js';
import { button, confirmButton, operate, see, useBrowser } from './support/browser.js';
import { signInWithOidc } from './support/issuer.js';
import { createSamples, pathOf } from './support/samples.js';
import { createGroups, readClaims, startSignOn, type SignOn, type SignOnOptions } from './support/sign-on.js';

/** As in docs/operate/console.md#large-tokens. */
const RESPONSE_BUFFERS = 'proxy_buffer_size 32k; proxy_buffers 4 32k; proxy_busy_buffers_size 32k;';
const REQUEST_BUFFERS = 'large_client_header_buffers 4 32k;';
const SHORT = { tokenSeconds: 12 };

const openPage = useBrowser();
const { run, plan } = createSamples();
const start = (options?: SignOnOptions) => startSignOn([run, plan], options);
const randomText = (length: number) => randomBytes(length).toString('base64url').slice(0, length);

async function visit(site: SignOn, path = pathOf(run)): Promise<Page> {
  const page = await openPage({ ignoreHTTPSErrors: true });
  // The issuer's own pages link to a web font.
  await page.context().route(
    (url) => url.hostname !== '127.0.0.1',
    (route) => route.abort(),
  );
  await page.goto(site.url + path);
  return page;
}

async function signIn(site: SignOn, path?: string): Promise<Page> {
  const page = await visit(site, path);
  await signInWithOidc(page, 'ada');
  await see(page, 'on-call', '.top');
  return page;
}

async function seeUpdate(site: SignOn, ...pages: Page[]): Promise<void> {
  const message = `update ${randomText(8)}`;
  site.update(JSON.parse(JSON.stringify(run).replaceAll('timed out after 30s', message)) as object);
  for (const page of pages) await see(page, message);
}

const awaitRefreshes = (site: SignOn, count: number) =>
  pollFor(`${count} refreshes`, () => site.countRefreshes() >= count, 120_000);

/** Records whether the page ever shows an outage or the sign-in form, or disables its operations. */
async function watchForInterruptions(page: Page): Promise<() => Promise<unknown>> {
  await expect.poll(() => button(page, 'Skip').isEnabled(), { timeout: 60_000 }).toBe(true);
  await page.evaluate(`{
    window.seen = new Set();
    const skip = [...document.querySelectorAll('button')].find((each) => each.textContent === 'Skip');
    new MutationObserver(() => {
      for (const each of document.querySelectorAll('.outage, .splash')) seen.add(each.textContent);
      if (!skip.isConnected || skip.matches(':disabled, [aria-disabled=true]')) seen.add('not operable');
    }).observe(document.body, { subtree: true, childList: true, attributes: true });
  }`);
  return () => page.evaluate('[...seen]');
}

const listSessionCookies = async (page: Page) =>
  (await page.context().cookies()).filter(({ name }) => name.includes('drover-session'));

describe('a large token [O10.2]', () => {
  const claimsOf = (groups: number) => ({ groups: createGroups(groups), oid: randomText(180) });

  it.each([
    ['30 groups, with default buffers', claimsOf(30), 2512, {}],
    ['38 groups, with default buffers', claimsOf(38), 2928, {}],
    ['60 groups, with default buffers', claimsOf(60), 4000, {}],
    ['12 KB of groups, over HTTP/1.1', claimsOf(220), 12_288, { settings: RESPONSE_BUFFERS }],
    [
      '12 KB that do not compress, over HTTP/2',
      { noise: randomText(8800) },
      12_288,
      { settings: RESPONSE_BUFFERS, isHttp2: true },
    ],
    [
      '12 KB that do not compress, over HTTP/1.1',
      { noise: randomText(8800) },
      12_288,
      { settings: RESPONSE_BUFFERS + REQUEST_BUFFERS },
    ],
  ])('signs in and is refreshed: %s', async (_, claims, length, nginx) => {
    const site = await start({ ...SHORT, claims, nginx });
    const page = await signIn(site);
    await pollFor('a second token at the API server', () => site.listTokens().length > 1);
    await seeUpdate(site, page);
    expect(site.listTokens()[0].length).toBeGreaterThanOrEqual(length);
    expect(site.replicas.map(({ requests }) => requests.length > 0)).toEqual([true, true]);
    expect(site.nginx.log()).not.toMatch(/too (big|long|large)/);
  });

  it('leaves no cookie behind when a smaller one replaces it, or at the sign-out', async () => {
    const claims = { groups: createGroups(220) };
    const site = await start({ claims, nginx: { settings: RESPONSE_BUFFERS } });
    const page = await signIn(site, '/account');
    expect(await listSessionCookies(page)).toHaveLength(2);
    const signInAgain = async (groups: number) => {
      claims.groups = createGroups(groups);
      await page.goto(`${site.url}/auth/oidc?next=/account`);
      await see(page, 'on-call', '.top');
      return (await listSessionCookies(page)).length;
    };
    expect([await signInAgain(1), await signInAgain(220)]).toEqual([1, 2]);
    await button(page, 'Sign out').click();
    await see(page, 'Sign in with single sign-on');
    expect(await listSessionCookies(page)).toEqual([]);
  });

  it('is refused with a sentence above 15 KiB', async () => {
    const page = await visit(await start({ claims: { groups: createGroups(300) } }));
    await signInWithOidc(page, 'ada');
    await see(page, 'Your token is larger than the 15 KiB');
  });
});

describe('a refresh [O10.14]', () => {
  it('keeps three tabs live and a dialog open, uses each refresh token once, and reveals no token [O10.11]', async () => {
    const site = await start({ tokenSeconds: 20, nginx: { isHttp2: true } });
    const first = await signIn(site);
    const pages = [first, await first.context().newPage(), await first.context().newPage()];
    for (const page of pages.slice(1)) await page.goto(first.url());
    const interruptions = await Promise.all(pages.map(watchForInterruptions));
    await button(first, 'Skip').click();
    await first
      .getByRole('dialog')
      .getByLabel(/^Reason/)
      .fill('done by hand');
    await awaitRefreshes(site, site.countRefreshes() + 3);
    await seeUpdate(site, ...pages);
    expect(await Promise.all(interruptions.map((read) => read()))).toEqual([[], [], []]);
    await confirmButton(first).click();
    await pollFor('the write', () => site.listWrites().length > 0);
    await awaitRefreshes(site, site.countRefreshes() + 1);
    expect(site.listWrites()).toMatchObject([{ body: expect.stringContaining('done by hand') }]);
    expect(site.refusals).toEqual([]);
    const visible = [
      site.log(),
      await first.content(),
      await first.evaluate('JSON.stringify(localStorage) + document.cookie'),
    ].join();
    const tokens = site.grants.flatMap(({ body }) => [body.id_token, body.access_token, body.refresh_token]);
    expect(tokens.filter((token) => visible.includes(token))).toEqual([]);
  });

  it('survives a reload while the response of the issuer is on its way', async () => {
    let release: (() => void) | undefined;
    let isHolding = false;
    const site = await start({
      tokenSeconds: 20,
      intercept(request, response, next) {
        if (isHolding && request.url === '/token') {
          isHolding = false;
          const end = response.end.bind(response);
          response.end = ((body: string) => void (release = () => end(body))) as never;
        }
        next();
      },
    });
    const page = await signIn(site);
    isHolding = true;
    await pollFor('a refresh', () => release);
    await page.reload();
    // Both replicas get a request of the new page, which still has the used refresh token.
    for (let count = 0; count < 3; count += 1) await page.waitForResponse('**/api/refresh');
    release();
    await awaitRefreshes(site, 2);
    await seeUpdate(site, page);
    expect(site.refusals).toEqual([]);
  });

  it('resumes a session whose token expired with no page open, but not after an idle hour', async () => {
    const site = await start(SHORT);
    const page = await signIn(site, '/account');
    await page.goto('about:blank');
    await pollFor('the expiry', () => readClaims(site.grants.at(-1).body.id_token).exp * 1000 < Date.now());
    await page.goto(site.url + pathOf(run));
    await seeUpdate(site, page);
    site.clock.aheadMs = 3_600_000;
    await see(page, 'The session has ended. Sign in again.');
  });

  it('does not send a write whose token has expired, and lets the user send it again [O10.10]', async () => {
    const site = await start({ tokenSeconds: 600 });
    const page = await signIn(site);
    await seeUpdate(site, page);
    site.clock.aheadMs = 599_500;
    // The issuer's clock is not ahead, so its next token would have expired too.
    site.issuer.provider.once('grant.success', () => (site.clock.aheadMs = 0));
    await operate(page, 'Skip', { Reason: 'done by hand' });
    await see(page, 'Your token had expired, so nothing was sent', 'dialog');
    expect(site.listWrites()).toEqual([]);
    await confirmButton(page).click();
    await expect.poll(site.listWrites, { timeout: 60_000 }).toHaveLength(1);
  });

  it('waits for an issuer that is down, offers another sign-in after a reload, and recovers', async () => {
    let isDown = false;
    const site = await start({
      tokenSeconds: 30,
      intercept: (_, response, next) => (isDown ? response.destroy() : next()),
    });
    const page = await signIn(site);
    const interruptions = await watchForInterruptions(page);
    isDown = true;
    await pollFor('a failed refresh', () => site.log().includes('an OIDC refresh failed'));
    await seeUpdate(site, page);
    expect(await interruptions()).toEqual([]);
    await see(page, 'the identity provider does not renew it', '.outage');
    const other = await page.context().newPage();
    await other.goto(page.url());
    await see(other, /Your session resumes when it does[^]*Bearer token/);
    isDown = false;
    await seeUpdate(site, page, other);
    await page.locator('.outage').waitFor({ state: 'detached' });
    expect(site.refusals).toEqual([]);
  });

  it('shows a revoked refresh token as a sentence in every tab, and logs the cause', async () => {
    const site = await start(SHORT);
    const page = await signIn(site, `${pathOf(run)}?step=x`);
    const other = await page.context().newPage();
    await other.goto(page.url());
    const revoke = () => void site.grants.at(-1).oidc.entities.RefreshToken.destroy();
    site.issuer.provider.once('grant.success', revoke);
    for (const each of [page, other])
      await see(each, 'The identity provider has ended or revoked your session.');
    expect(site.log()).toMatch(/refused a refresh token.*invalid_grant: grant request is invalid/);
    expect(site.refusals).toHaveLength(1);
    await page.getByRole('link', { name: 'Sign in with single sign-on' }).click();
    await seeUpdate(site, page);
    expect(page.url()).toContain('?step=x');
  });

  it('ends the session if the issuer calls a replaced refresh token an invalid request, as Dex does', async () => {
    let isReplaced = false;
    const site = await start({
      ...SHORT,
      intercept: ({ url }, response, next) =>
        isReplaced && url === '/token'
          ? response.writeHead(400, { 'content-type': 'application/json' }).end('{"error":"invalid_request"}')
          : next(),
    });
    const page = await signIn(site);
    isReplaced = true;
    await see(page, 'The identity provider has ended or revoked your session.');
  });

  it('is revoked at the issuer by a sign-out', async () => {
    const site = await start();
    let isRevoked = false;
    site.issuer.provider.on('grant.revoked', () => (isRevoked = true));
    await button(await signIn(site, '/account'), 'Sign out').click();
    await expect.poll(() => isRevoked, { timeout: 60_000 }).toBe(true);
  });

  it.each([
    ['no refresh token', { configuration: { issueRefreshToken: () => false } }, '"canRefresh":false'],
    ['no ID token in a refresh', {}, 'the response has no ID token'],
  ])('ends with the token if the issuer returns %s', async (_, options, logged) => {
    const site = await start({ ...SHORT, ...options });
    site.issuer.provider.on(
      'grant.success',
      () => site.countRefreshes() > 0 && delete site.grants.at(-1).body.id_token,
    );
    await see(await signIn(site), 'Sign in with single sign-on');
    expect(Date.now()).toBeGreaterThan(readClaims(site.grants[0].body.id_token).exp * 1000 - 1000);
    expect(site.log()).toContain(logged);
  });
});

describe('the issuer [O10.1]', () => {
  const client = { token_endpoint_auth_method: 'client_secret_post' };

  it.each([
    ['offers nothing else', { configuration: { clientAuthMethods: ['client_secret_post'] } }],
    ['has the client registered so', { oidc: { clientAuth: 'client_secret_post' as const } }],
  ])('gets the secret by client_secret_post if it %s', async (_, options) => {
    const site = await start({ ...SHORT, client, ...options });
    await signIn(site);
    await awaitRefreshes(site, 1);
    expect(site.grants.filter(({ headers }) => headers.authorization !== undefined)).toEqual([]);
  });

  it('has its access token sent to the API server, and gets further parameters', async () => {
    const site = await start({
      ...SHORT,
      oidc: { token: 'access', scopes: ['offline_access'], parameters: ['prompt=consent', 'state=ignored'] },
      configuration: {
        issueRefreshToken: (_: unknown, __: unknown, code: { scopes: Set<string> }) =>
          code.scopes.has('offline_access'),
      },
    });
    await signIn(site);
    await pollFor('a second token at the API server', () => site.listTokens().length > 1);
    expect(site.grants.map(({ body }) => body.access_token)).toEqual(
      expect.arrayContaining(site.listTokens()),
    );
  });

  it('has its error_description in the log, and not on the page', async () => {
    const site = await start({
      intercept({ url }, response, next) {
        if (!url.startsWith('/auth?')) return next();
        const query = new URLSearchParams(url.slice('/auth?'.length));
        const error = 'error=invalid_request&error_description=The+user+is+not+assigned';
        response
          .writeHead(303, { location: `${query.get('redirect_uri')}?${error}&state=${query.get('state')}` })
          .end();
      },
    });
    const page = await visit(site);
    await page.getByRole('link', { name: 'Sign in with single sign-on' }).click();
    await see(page, 'The identity provider did not sign you in');
    expect(site.log()).toContain('invalid_request: The user is not assigned');
    expect(page.url() + (await page.content())).not.toContain('assigned');
  });

  it('has its reason for a wrong client secret in the log', async () => {
    const site = await start({ oidc: { clientSecret: 'wrong secret' } });
    const page = await visit(site);
    await signInWithOidc(page, 'ada');
    await see(page, 'The identity provider did not sign you in');
    expect(site.log()).toContain('invalid_client: client authentication failed');
  });
});

/** A real OIDC provider on loopback, at which any name signs in. */
import { generateKeyPairSync } from 'node:crypto';
import { once, type EventEmitter } from 'node:events';
import { mkdtemp, writeFile } from 'node:fs/promises';
import type { IncomingMessage, RequestListener, ServerResponse } from 'node:http';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { CertificateAuthority } from '../../../local/control-plane/certificates.js';

const CLIENT = { client_id: 'drover-console', client_secret: 'a secret of this test' };

/** The package has no types. */
type Provider = new (issuer: string, configuration: object) => EventEmitter & { callback(): RequestListener };

export interface IssuerOptions {
  /** Added to the client's registration. */
  client?: object;
  /** Added to the configuration of `oidc-provider`. */
  configuration?: object;
  /** Sees every request first, and may pass it on by calling `next`. */
  intercept?: (request: IncomingMessage, response: ServerResponse, next: () => void) => void;
}

export async function startIssuer(consoleUrl: string, options: IssuerOptions = {}) {
  const { client, configuration, intercept = (_request, _response, next) => next() } = options;
  const folder = await mkdtemp(join(tmpdir(), 'issuer-'));
  const authority = await CertificateAuthority.open(folder, 'ca');
  const server = createServer(
    await authority.issue({ name: 'issuer', commonName: 'issuer', hosts: ['127.0.0.1'], usage: ['server'] }),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const { default: OidcProvider } = (await import('oidc-provider')) as { default: Provider };
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  const provider = new OidcProvider(url, {
    clients: [{ ...CLIENT, redirect_uris: [`${consoleUrl}/auth/callback`], ...client }],
    jwks: { keys: [privateKey.export({ format: 'jwk' })] },
    cookies: { keys: ['a key of this test'] },
    pkce: { required: () => true },
    ...configuration,
  });
  const serve = provider.callback();
  server.on('request', (request, response) => intercept(request, response, () => serve(request, response)));
  await writeFile(join(folder, 'secret'), CLIENT.client_secret);
  return {
    provider,
    /** For the console. */
    flags: {
      'oidc-issuer': url,
      'oidc-client-id': CLIENT.client_id,
      'oidc-client-secret': join(folder, 'secret'),
      'oidc-ca': join(folder, 'ca.crt'),
    },
    /** For the API server. */
    authentication: {
      apiVersion: 'apiserver.config.k8s.io/v1beta1',
      kind: 'AuthenticationConfiguration',
      jwt: [
        {
          issuer: { url, audiences: [CLIENT.client_id], certificateAuthority: authority.certificate },
          claimMappings: { username: { claim: 'sub', prefix: 'oidc:' } },
        },
      ],
    },
    close() {
      server.close();
      server.closeAllConnections();
    },
  };
}

/** Signs in from the console's sign-in page. The user's Kubernetes name is `oidc:NAME`. */
export async function signInWithOidc(page: Page, name: string): Promise<void> {
  await page.getByRole('link', { name: 'Sign in with single sign-on' }).click();
  await page.locator('[name=login]').fill(name);
  await page.locator('[name=password]').fill('any');
  await page.getByRole('button', { name: 'Sign-in' }).click();
  await page.getByRole('button', { name: 'Continue' }).click();
}

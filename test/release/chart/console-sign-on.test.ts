/** Tests the chart's values for single sign-on, and the proxy settings of its Ingress. */
import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, expect, it } from 'vitest';
import { parseAllDocuments } from 'yaml';
import type { KubeObject } from '../../../kube/object.js';
import { HELM_INSTALL_TIMEOUT_MS, openHelm, type Helm } from '../../../scripts/chart/helm.js';
import { renderChart } from '../../../scripts/chart/renders.js';

const NGINX = 'nginx.ingress.kubernetes.io';
const BASE = [
  'enabled=true',
  'url=https://dr.example.com',
  'ingress.enabled=true',
  'oidc.issuer=https://login.example.com',
  'oidc.clientId=drover',
];

let helm: Helm;
beforeAll(async () => {
  helm = await openHelm({ home: await mkdtemp(join(tmpdir(), 'sign-on-')), progress: () => undefined });
}, HELM_INSTALL_TIMEOUT_MS);

const render = (...values: string[]): Promise<string> =>
  renderChart(
    helm,
    '--set',
    ['crds.install=false', ...[...BASE, ...values].map((value) => `console.${value}`)].join(),
  );

const readAnnotations = async (...values: string[]) =>
  parseAllDocuments(await render(...values))
    .map((document) => document.toJS({ maxAliasCount: -1 }) as KubeObject | null)
    .find((object) => object?.kind === 'Ingress').metadata.annotations;

it("sets nginx's response buffers, unless the user sets one [O10.2]", async () => {
  expect(await readAnnotations('ingress.annotations.other=kept')).toEqual({
    [`${NGINX}/proxy-buffer-size`]: '32k',
    [`${NGINX}/proxy-busy-buffers-size`]: '32k',
    other: 'kept',
  });
  const own = `ingress.annotations.${NGINX.replaceAll('.', '\\.')}/proxy-buffer-size=128k`;
  expect(await readAnnotations(own)).toEqual({ [`${NGINX}/proxy-buffer-size`]: '128k' });
});

it('passes the optional values on, and accepts reused values that lack them [O10.1]', async () => {
  const text = await render(
    'oidc.clientSecret=oidc',
    'oidc.clientAuth=client_secret_post',
    'oidc.token=access',
    'oidc.parameters={prompt=consent,a=b}',
  );
  expect(text).toContain('DROVER_CONSOLE_OIDC_CLIENT_AUTH, value: "client_secret_post"');
  expect(text).toContain('DROVER_CONSOLE_OIDC_PARAMETERS, value: "prompt=consent,a=b"');
  expect(text).toContain('DROVER_CONSOLE_OIDC_TOKEN, value: access');
  expect(await render('oidc.clientAuth=null', 'oidc.token=null', 'oidc.parameters=null')).toBe(
    await render(),
  );
});

it.each([
  ['oidc.clientAuth=client_secret_post', 'has no effect without a client secret'],
  ['oidc.parameters={consent}', 'console.oidc.parameters[0] is "consent": use NAME=VALUE'],
  ['oidc.token=refresh', 'must be one of'],
])('is rejected with console.%s', async (value, message) => {
  await expect(render(value)).rejects.toThrow(message);
});

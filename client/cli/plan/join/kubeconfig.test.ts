import { expect, it } from 'vitest';
import { buildKubeconfig } from './kubeconfig.js';

const token = { metadata: { name: 't' }, data: { token: btoa('t'), 'ca.crt': btoa('CA') } };
const context = {
  kube: { server: 'https://10.0.0.1' },
  config: { getCurrentCluster: () => ({ caData: btoa('CA') }) },
};

it.each([
  ['https://gke-1.europe-west1.gke.goog', undefined],
  ['https://api.internal', btoa('CA\n')],
])('trusts the CA that signs %s', (server, authority) => {
  const kubeconfig = buildKubeconfig('west', server, token, context);
  expect(/"certificate-authority-data":"(.*?)"/.exec(kubeconfig)?.[1]).toBe(authority);
});

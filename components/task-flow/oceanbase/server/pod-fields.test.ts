import { expect, it } from 'vitest';
import { warn } from '../cluster/admission.js';
import { resolvePodFields } from './pod-fields.js';

const variable = (name: string): string => `\${${name}}`;

it('[F7.22] expands the five variables, keeps other references and omits empty fields', () => {
  const podFields = {
    hostName: variable('observer-name'),
    subdomain: variable('obcluster-name'),
    labels: { id: `${variable('obcluster-cluster-name')}-${variable('obcluster-cluster-id')}` },
    annotations: { zone: variable('obzone-name'), other: variable('HOME') },
    runtimeClassName: '',
    priority: 0,
    hostNetwork: true,
  };
  const server = {
    object: { metadata: { name: 's', labels: { 'ref-obzone': 'z', 'ref-obcluster': 'c' } } },
    spec: { clusterName: 'db', clusterId: 7, observerTemplate: { podFields } },
  };
  expect(resolvePodFields(server as never)).toEqual({
    labels: { id: 'db-7' },
    annotations: { zone: 'z', other: variable('HOME') },
    spec: { hostname: 's', subdomain: 'c', priority: 0 },
  });
});

it('[F7.22] admission warns about a variable that would make the Pod invalid', async () => {
  const observer = { podFields: { hostName: variable('name'), subdomain: variable('obzone-name') } };
  const spec = { clusterId: 1, observer, topology: [{}, { observer }] };
  const warnings = await warn({ spec, get: () => Promise.resolve(undefined) } as never);
  expect(warnings.map(({ path }) => path)).toEqual([
    'spec.observer.podFields.hostName',
    'spec.topology[1].observer.podFields.hostName',
  ]);
});

import { expect, it } from 'vitest';
import { toPortableObjects } from './moved-objects.js';

it("drops the keys by which the target's GitOps tool would prune the copy [M3.3]", () => {
  const metadata = {
    name: 'p1',
    labels: {
      env: 'prod',
      'applyset.kubernetes.io/part-of': 'applyset-x',
      'kustomize.toolkit.fluxcd.io/name': 'clusters',
    },
    annotations: { team: 'radio', 'argocd.argoproj.io/tracking-id': 'clusters:p1' },
  };
  const { cluster, addonConfig } = toPortableObjects({
    cluster: { metadata, spec: {} },
    addonConfig: { metadata, spec: {} },
  });
  for (const { metadata: copied } of [cluster, addonConfig!])
    expect([copied.labels, copied.annotations]).toEqual([{ env: 'prod' }, { team: 'radio' }]);
});

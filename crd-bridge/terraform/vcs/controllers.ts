/** The controllers for runs from version control (T24). Objects that do not use it never enter their queues. */
import type { Workspace } from '../../../api/terraform/schema/workspace.js';
import type { Cacheable, Informer } from '../../../kube/informer.js';
import { enqueueOn, getCachedObject } from '../../core/controller.js';
import type { Controller } from '../../core/controller.js';
import { serveJsonEndpoint } from '../../core/json-endpoint.js';
import { keyOf } from '../../core/object-ref.js';
import type { Services } from '../../core/services.js';
import type { IacDeps } from '../types.js';
import { mayNeedCommitStatus, reconcileCommitStatus } from './commit-statuses.js';
import { reconcileBranch } from './reconcile-branch.js';
import { createWebhookHandler } from './webhook.js';
import { createWebhookSecretReader } from './webhook-secrets.js';
import { reconcileUntouched } from './untouched.js';

export function createVcsControllers({ config, gate }: Services, deps: IacDeps): Controller[] {
  const { workspaces, runs } = deps.caches;
  const createController = <T extends Cacheable>(
    name: string,
    cache: Informer<T>,
    isRelevant: (object: T) => boolean,
    reconcile: (deps: IacDeps, object: T) => Promise<number | undefined>,
  ): Controller => ({
    name,
    cache,
    reconciler: {
      async reconcile(key) {
        const object = getCachedObject(cache, key);
        const mayAct = gate.closed() === undefined && deps.server !== undefined;
        return object !== undefined && mayAct && isRelevant(object) ? reconcile(deps, object) : undefined;
      },
      watches: [
        enqueueOn(cache, ({ kind, object }) => (kind === 'set' && isRelevant(object) ? [keyOf(object)] : [])),
      ],
      resyncKeys: () => cache.list().filter(isRelevant).map(keyOf),
    },
  });
  const handler = createWebhookHandler({
    ...deps,
    readSecret: createWebhookSecretReader(deps),
    whyUnavailable: () => (workspaces.synced ? gate.closed() : 'the bridge is starting'),
  });
  const endpoint = {
    flags: 'vcs-webhook',
    port: config['vcs-webhook-port'],
    host: config['vcs-webhook-host'],
    certFile: config['vcs-webhook-cert'],
    keyFile: config['vcs-webhook-key'],
  };
  return [
    {
      ...createController('WorkspaceBranch', workspaces, usesVcs, reconcileBranch),
      serve: () => serveJsonEndpoint(endpoint, handler, deps.log),
    },
    createController(
      'UntouchedStatus',
      workspaces,
      ({ status }) => status?.vcs?.untouched !== undefined,
      reconcileUntouched,
    ),
    createController(
      'CommitStatus',
      runs,
      (run) => mayNeedCommitStatus(run, deps.now()),
      reconcileCommitStatus,
    ),
  ];
}

/** A status without a spec remains to be removed. */
const usesVcs = ({ spec, status }: Workspace): boolean => spec.vcs !== undefined || status?.vcs !== undefined;

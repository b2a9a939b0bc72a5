/** What can be set on the worker. */
import { readPlace } from '../activities/core/places.js';
import { editDistance } from '../api/core/near.js';
import { SITE_NAME } from '../api/plan/schema/actions/site.js';
import { group, optional, setting } from '../runtime/options/option.js';
import type { OptionValues, Program } from '../runtime/options/option.js';
import {
  IAC_SERVER,
  INSTALLATION,
  KEYS,
  PLACEMENT_ACCOUNT,
  RAMEN,
  MIGRATION_ACCOUNT,
  portClashes,
  portsOf,
  probes,
} from '../runtime/options/shared.js';
import { count, listOf, matching, onOff, path, text, valueType } from '../runtime/options/types.js';

const MAX_SLOTS = 10_000;
const slots = count({ max: MAX_SLOTS });

const place = valueType(
  'host:port',
  'HOST:PORT, where HOST may be a name, *.domain, an address or a CIDR, or a URL',
  (value) => readPlace(value.trim()),
);
const hosts = listOf({ ...text, placeholder: 'host' });
/** What Temporal accepts in the names of deployments and builds, and Kubernetes in a label. */
const label = matching(
  'name',
  'at most 63 letters, digits, ".", "-" and "_"',
  /^[A-Za-z0-9]([A-Za-z0-9_.-]{0,61}[A-Za-z0-9])?$/,
);

const EGRESS = group('What actions may reach', {
  site: optional(matching('name', 'at most 63 small letters, digits and "-"', SITE_NAME), {
    means: 'be a worker of this site: carry out the actions that name it, and nothing else',
    see: 'actions.md#workers-near-a-site-site',
  }),
  'egress-allow': setting(hosts, '', {
    means: 'host names, *.domain, addresses or CIDRs; when set, HTTP actions reach nothing else',
    see: 'operating.md#what-actions-reach',
  }),
  'egress-deny': setting(hosts, '', { means: 'the same; never reached, whatever else says' }),
  'egress-never': setting(listOf(place), '', {
    means:
      'endpoints of Drover as HOST:PORT or URL that no action reaches, whatever is allowed; HOST may be a name, *.domain, an address or a CIDR',
    see: 'operating.md#what-actions-reach',
  }),
  'temporal-ui': optional(place, {
    means: "where Temporal's Web UI is, which no action reaches",
    otherwise: "ports 8233 and 8080 of Temporal's host",
  }),
  'egress-allow-loopback': setting(onOff, 'false', { means: 'HTTP actions may reach loopback' }),
});

const CAPACITY = group('Capacity', {
  'max-activities': setting(slots, '200', {
    means: 'actions that are carried out at once',
    see: 'sizing.md',
  }),
  'max-waits': setting(slots, '1000', { means: 'waits for objects at once; they have slots of their own' }),
  'max-cached-workflows': setting(slots, '500', {
    means: 'runs that are kept in memory between their tasks',
    see: 'performance.md',
  }),
  'max-workflow-tasks': setting(slots, '40', {
    means: 'steps of runs that are taken at once',
    leaving: 'they all run on one core; more workers do more',
  }),
  'shutdown-grace-seconds': setting(count({ min: 0, max: 3600 }), '30', {
    means: 'how long running actions may go on after SIGTERM; give the pod 15 seconds more',
  }),
});

const BUILDS = group('Builds', {
  'build-id': optional(label, {
    means: 'name of the build',
    otherwise: 'version and digest of the workflow code',
    variables: ['DROVER_BUILD_ID', 'TEMPORAL_WORKER_BUILD_ID'],
    see: 'upgrading.md#builds',
  }),
  'pin-runs': setting(onOff, 'false', {
    means: 'each run is carried on by the build that began it',
    see: 'upgrading.md#several-builds-beside-each-other',
  }),
  'deployment-name': optional(
    { ...text, placeholder: 'name' },
    {
      means:
        "Worker Deployment, as Temporal's worker controller sets it: then runs are pinned, and something else decides which build begins them",
      otherwise: 'one for the cluster',
      variables: ['TEMPORAL_DEPLOYMENT_NAME'],
    },
  ),
  'workflow-bundle': optional(path, {
    means: 'prebuilt workflow code',
    otherwise: 'that beside the program',
    hidden: true,
  }),
  'workflow-stack-frames': setting(count({ min: 0, max: 100 }), '0', {
    means: 'most frames of a stack trace in workflow code',
    hidden: true,
  }),
});

const IAC = group('Terraform runs', {
  'iac-work-dir': optional(path, {
    means: 'folder of this host for operations, and for its name; nobody else may read it',
  }),
  'iac-local-execution': setting(onOff, 'false', {
    means: 'engines of workspaces with executionMode local run on this host, as the user of the worker',
    see: 'terraform-hosts.md',
  }),
  'iac-pool': optional(label, {
    means:
      'be an agent of this pool: run engines of workspaces that name it, and nothing else; needs no Kubernetes',
    see: 'terraform-hosts.md#agents',
  }),
  'iac-cluster': optional(matching('id', '8 hexadecimal digits', /^[0-9a-f]{8}$/), {
    means: "of an agent: first eight characters of the uid of the cluster's namespace kube-system",
  }),
  'iac-max-operations': optional(count({ max: 1000 }), {
    means: 'engines that this host runs at once',
    otherwise: '2 for each processor, at least 4',
  }),
  'iac-pass-env': setting(listOf({ ...text, placeholder: 'name' }), '', {
    means: "variables of the worker that engines get, such as a proxy's; * is all of them",
  }),
  'iac-cli-config': optional(path, {
    means: 'configuration file that engines get, such as one that names a mirror of providers',
  }),
});

const OPTIONS = {
  ...INSTALLATION,
  ...IAC_SERVER,
  ...IAC,
  ...RAMEN,
  ...PLACEMENT_ACCOUNT,
  ...MIGRATION_ACCOUNT,
  ...EGRESS,
  ...CAPACITY,
  ...BUILDS,
  ...probes('none'),
  ...KEYS,
};

/** What the worker was told, by name of the option. */
export type WorkerConfig = OptionValues<typeof OPTIONS>;

/** The worker. */
export const WORKER: Program<typeof OPTIONS> = {
  name: 'worker',
  summary: 'Carries runs out. Temporal itself is configured by the standard TEMPORAL_* variables.',
  options: OPTIONS,
  check: (values) => [...iacProblems(values), ...siteProblems(values), ...portClashes(portsOf(values))],
  editDistance,
};

function iacProblems(values: WorkerConfig): string[] {
  const { 'iac-server-url': url, 'iac-server-token': token, 'iac-work-dir': workDir } = values;
  const { 'iac-pool': pool, 'iac-cluster': cluster, 'iac-local-execution': isLocal } = values;
  const runs = isLocal || pool !== undefined;
  return [
    ...((url === undefined) === (token === undefined)
      ? []
      : ['--iac-server-url and --iac-server-token are given together or not at all']),
    ...(runs && (url === undefined || workDir === undefined)
      ? ['--iac-local-execution and --iac-pool need --iac-server-url, --iac-server-token and --iac-work-dir']
      : []),
    ...(isLocal && pool !== undefined
      ? ['--iac-local-execution and --iac-pool exclude each other: an agent serves its pool alone']
      : []),
    ...((pool === undefined) === (cluster === undefined)
      ? []
      : ['--iac-pool and --iac-cluster are given together or not at all']),
  ];
}

function siteProblems(values: WorkerConfig): string[] {
  if (values.site === undefined) return [];
  return (['pin-runs', 'deployment-name', 'iac-local-execution', 'iac-pool'] as const)
    .filter((name) => (values[name] ?? false) !== false)
    .map(
      (name) => `--site and --${name} exclude each other: a worker of a site carries out its actions only`,
    );
}

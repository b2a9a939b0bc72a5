/** The worker's settings. */
import { parseEndpoint } from '../activities/core/endpoints.js';
import { editDistance } from '../api/core/similar-names.js';
import { SITE_NAME } from '../api/plan/schema/actions/site.js';
import { checkJournalSettings, JOURNAL_OPTIONS } from '../runtime/journal/settings.js';
import { group, optional, setting } from '../runtime/options/option.js';
import type { OptionValues, ComponentDefinition } from '../runtime/options/option.js';
import {
  IAC_SERVER,
  INSTALLATION,
  KEYS,
  PLACEMENT_ACCOUNT,
  RAMEN,
  MIGRATION_ACCOUNT,
  findPortConflicts,
  probePortsByFlag,
  probeOptions,
} from '../runtime/options/shared.js';
import {
  count,
  listOf,
  matching,
  onOff,
  path,
  pathOrEmpty,
  text,
  valueType,
  proxyUrl,
} from '../runtime/options/types.js';
import { DEFAULT_REPOSITORY_MIB, MAX_REPOSITORY_MIB } from '../api/terraform/bounds.js';

/** Without a login, because settings are printed and logged. */
const mirrorUrl = matching('url', 'an http or https URL without a login or query', /^https?:\/\/[^\s@?#]+$/);

const MAX_SLOTS = 10_000;
const slots = count({ max: MAX_SLOTS });

const endpoint = valueType(
  'host:port',
  'HOST:PORT, where HOST may be a name, *.domain, an address or a CIDR, or a URL',
  (value) => parseEndpoint(value.trim()),
);
const hosts = listOf({ ...text, placeholder: 'host' });
/** Without a login, because the URL is sent to other services. */
const origin = valueType(
  'url',
  'an http or https URL without a path, such as https://dr.example.com',
  (value) =>
    /^https?:\/\/[^\s@?#/\\]+\/?$/.test(value) && URL.canParse(value) ? new URL(value).origin : undefined,
);
/** Valid as a Temporal deployment name or build ID, and as a Kubernetes label value. */
const label = matching(
  'name',
  'at most 63 letters, digits, ".", "-" and "_"',
  /^[A-Za-z0-9]([A-Za-z0-9_.-]{0,61}[A-Za-z0-9])?$/,
);

const EGRESS = group('Network access of actions', {
  site: optional(matching('name', 'at most 63 lowercase letters, digits and "-"', SITE_NAME), {
    description: 'run as a site worker, which executes only the actions that name this site',
    see: 'plans/actions.md#run-an-action-at-a-site',
  }),
  'egress-allow': setting(hosts, '', {
    description: 'host names, *.domain, addresses or CIDRs; if set, HTTP actions can reach only these',
    see: 'operate/configuration.md#egress-from-actions',
  }),
  'egress-deny': setting(hosts, '', {
    description: 'hosts that HTTP actions can never reach, in the same format; overrides --egress-allow',
  }),
  'egress-never': setting(listOf(endpoint), '', {
    description:
      'Drover endpoints, as HOST:PORT or URL, that no action can reach even if allowed; HOST may be a name, *.domain, an address or a CIDR',
    see: 'operate/configuration.md#egress-from-actions',
  }),
  'egress-proxy': optional(proxyUrl, {
    description: 'HTTP proxy for actions, notifications and run tasks; it must allow CONNECT to their ports',
    otherwise: 'direct connections',
    see: 'operate/configuration.md#outbound-proxy',
  }),
  'egress-no-proxy': setting(hosts, '', {
    description: 'hosts that are reached without --egress-proxy, in the format of NO_PROXY',
  }),
  'temporal-ui': optional(endpoint, {
    description: 'address of the Temporal Web UI, which no action can reach',
    otherwise: "ports 8233 and 8080 of Temporal's host",
  }),
  'egress-allow-loopback': setting(onOff, 'false', {
    description: 'allow HTTP actions to reach loopback addresses',
  }),
});

const CAPACITY = group('Capacity', {
  'max-activities': setting(slots, '200', {
    description: 'maximum number of concurrent actions',
    see: 'operate/sizing.md',
  }),
  'max-waits': setting(slots, '1000', {
    description: 'maximum number of concurrent waits for objects; they do not count toward --max-activities',
  }),
  'max-cached-workflows': setting(slots, '500', {
    description: 'maximum number of workflows cached in memory between tasks',
    see: 'dev/defaults.md',
  }),
  'shutdown-grace-seconds': setting(count({ min: 0, max: 3600 }), '30', {
    description:
      "how long running actions may continue after SIGTERM; set the pod's grace period 15 seconds longer",
  }),
});

const BUILDS = group('Builds', {
  'build-id': optional(label, {
    description: 'build ID of this worker',
    otherwise: 'version and digest of the workflow code',
    variables: ['DROVER_BUILD_ID', 'TEMPORAL_WORKER_BUILD_ID'],
    see: 'operate/upgrading.md#builds',
  }),
  'pin-runs': setting(onOff, 'false', {
    description: 'pin each run to the build that started it',
    see: 'operate/upgrading.md#pin-runs-to-a-build',
  }),
  'deployment-name': optional(
    { ...text, placeholder: 'name' },
    {
      description:
        "Worker Deployment name, as set by Temporal's worker controller; runs are then pinned, and the current build is chosen externally",
      otherwise: 'one per cluster',
      variables: ['TEMPORAL_DEPLOYMENT_NAME'],
    },
  ),
  'workflow-bundle': optional(pathOrEmpty, {
    description: 'prebuilt workflow code',
    otherwise: 'the bundle shipped with the worker',
    hidden: true,
  }),
  'simulated-pods': setting(onOff, 'false', {
    description: 'report that the Jobs of this cluster run no containers',
    hidden: true,
  }),
  'workflow-stack-frames': setting(count({ min: 0, max: 100 }), '0', {
    description: 'maximum number of frames in a stack trace of workflow code',
    hidden: true,
  }),
});

const IAC = group('Terraform runs', {
  'iac-work-dir': optional(path, {
    description:
      "directory that holds this host's operations and its name; must not be readable by other users",
  }),
  'iac-local-execution': setting(onOff, 'false', {
    description: "run the engines of workspaces with executionMode local on this host, as the worker's user",
    see: 'terraform/hosts.md',
  }),
  'iac-pool': optional(label, {
    description:
      'run as an agent of this pool, which only runs the engines of workspaces that name it; needs no Kubernetes access',
    see: 'terraform/hosts.md#agents',
  }),
  'iac-cluster': optional(matching('id', '8 hexadecimal digits', /^[0-9a-f]{8}$/), {
    description: "for an agent: first eight characters of the UID of the cluster's kube-system namespace",
  }),
  'iac-max-operations': optional(count({ max: 1000 }), {
    description: 'maximum number of concurrent plans and applies on this host',
    otherwise: '2 per CPU and at least 4, but at most 1 per 512 MiB of memory beyond the first 512 MiB',
  }),
  'iac-max-repository-mib': setting(count({ max: MAX_REPOSITORY_MIB }), String(DEFAULT_REPOSITORY_MIB), {
    description: 'size in MiB up to which a run gets all files of a git repository',
    see: 'terraform/version-control.md#files-of-a-run',
  }),
  'iac-git-proxy': setting(onOff, 'false', {
    description: 'fetch git repositories and Git LFS content through --egress-proxy',
  }),
  'iac-pass-env': setting(listOf({ ...text, placeholder: 'name' }), '', {
    description:
      'environment variables of the worker to pass to engines, such as proxy settings; * passes all',
  }),
  'iac-cli-config': optional(path, {
    description: 'CLI configuration file for engines, for example to set a provider mirror',
  }),
  'iac-engine-downloads': setting(onOff, 'false', {
    description: 'download and verify the engine versions that runs need and this host lacks',
    see: 'terraform/engines.md',
  }),
  'iac-terraform-mirror': optional(mirrorUrl, {
    description: 'base URL from which to download Terraform',
    otherwise: 'the official releases',
  }),
  'iac-opentofu-mirror': optional(mirrorUrl, {
    description: 'base URL from which to download OpenTofu',
    otherwise: 'the official releases',
  }),
  'iac-engine-keys': optional(path, {
    description: 'file with the OpenPGP public keys that may sign downloaded engines',
    otherwise: 'the keys of HashiCorp and OpenTofu',
  }),
});

const LINKS = group('Links', {
  'console-url': optional(origin, {
    description: 'URL of the web console, to which notifications and run task requests link',
    otherwise: 'no links',
    see: 'operate/console.md',
  }),
});

const OPTIONS = {
  ...INSTALLATION,
  ...IAC_SERVER,
  ...IAC,
  ...RAMEN,
  ...PLACEMENT_ACCOUNT,
  ...MIGRATION_ACCOUNT,
  ...LINKS,
  ...EGRESS,
  ...CAPACITY,
  ...BUILDS,
  ...probeOptions('none'),
  ...KEYS,
  ...JOURNAL_OPTIONS,
};

/** The values of the worker's settings, by name. */
export type WorkerConfig = OptionValues<typeof OPTIONS>;

export const WORKER: ComponentDefinition<typeof OPTIONS> = {
  name: 'worker',
  summary: 'Executes runs. Configure the Temporal connection with the standard TEMPORAL_* variables.',
  options: OPTIONS,
  check: (values) => [
    ...checkJournalSettings(values),
    ...iacProblems(values),
    ...siteProblems(values),
    ...findPortConflicts(probePortsByFlag(values)),
  ],
  editDistance,
};

function iacProblems(values: WorkerConfig): string[] {
  const { 'iac-server-url': url, 'iac-server-token': token, 'iac-work-dir': workDir } = values;
  const { 'iac-pool': pool, 'iac-cluster': cluster, 'iac-local-execution': isLocal } = values;
  const runsEngines = isLocal || pool !== undefined;
  return [
    ...((url === undefined) === (token === undefined)
      ? []
      : ['--iac-server-url and --iac-server-token must be set together']),
    ...(runsEngines && (url === undefined || workDir === undefined)
      ? ['--iac-local-execution and --iac-pool need --iac-server-url, --iac-server-token and --iac-work-dir']
      : []),
    ...(['iac-terraform-mirror', 'iac-opentofu-mirror', 'iac-engine-keys'] as const)
      .filter((name) => values[name] !== undefined && !values['iac-engine-downloads'])
      .map((name) => `--${name} needs --iac-engine-downloads`),
    ...(isLocal && pool !== undefined
      ? ['--iac-local-execution and --iac-pool are mutually exclusive: an agent serves only its pool']
      : []),
    ...((pool === undefined) === (cluster === undefined)
      ? []
      : ['--iac-pool and --iac-cluster must be set together']),
  ];
}

function siteProblems(values: WorkerConfig): string[] {
  if (values.site === undefined) return [];
  return (['pin-runs', 'deployment-name', 'iac-local-execution', 'iac-pool'] as const)
    .filter((name) => (values[name] ?? false) !== false)
    .map(
      (name) =>
        `--site and --${name} are mutually exclusive: a site worker executes only the actions of its site`,
    );
}

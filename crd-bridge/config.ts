/** The bridge's settings. */
import { formatDuration, parseDuration } from '../api/core/duration.js';
import { editDistance } from '../api/core/similar-names.js';
import { FOREIGN_SYSTEMS } from '../api/kinds.js';
import { GLOBAL_HUB_NAMESPACE } from '../api/migration/names.js';
import { isAccountName } from '../api/core/service-account.js';
import { PREVIOUS_CONTROLLER_NAMES } from '../kube/previous-controller.js';
import { group, optional, setting } from '../runtime/options/option.js';
import type { OptionValues, ComponentDefinition, ValueType } from '../runtime/options/option.js';
import {
  IAC_SERVER,
  INSTALLATION,
  KEYS,
  findPortConflicts,
  probePortsByFlag,
  probeOptions,
  RAMEN,
} from '../runtime/options/shared.js';
import {
  count,
  host,
  listOf,
  matching,
  oneOf,
  onOff,
  path,
  port,
  text,
  valueType,
} from '../runtime/options/types.js';
import { ALARMS, checkAlarmOptions } from './plan/alarms/options.js';
import { checkSiteSettings, SITE_OPTIONS } from './plan/journal/settings.js';
import { checkVcsWebhookOptions, VCS_WEBHOOKS } from './terraform/vcs/options.js';
import { checkReportSettings, REPORT_OPTIONS } from './plan/report/settings.js';

const HOUR_MS = 3_600_000;

/** The longest timer delay is just under 597 h. A timer with a longer delay fires immediately. */
const MAX_DURATION_MS = 576 * HOUR_MS;

/** Ten years. The CA is valid forty times as long. */
const MAX_CERTIFICATE_MS = 87_600 * HOUR_MS;

/**
 * A duration setting. A value that is out of range is adjusted with a warning, because the first release accepted it.
 *
 * @param options.insteadOfZero replaces zero, which would make a timer fire continuously
 */
export const durationIn = ({ insteadOfZero = 1000, max = MAX_DURATION_MS } = {}): ValueType<number> => ({
  placeholder: 'duration',
  read(given) {
    const ms = parseDuration(given);
    if (ms === undefined || ms < 0) return { problem: 'expected a duration such as 500ms, 30s or 2m' };
    if (ms > max) return { value: max, warning: `using the maximum, ${max / HOUR_MS}h` };
    if (ms >= 1 || insteadOfZero === 0) return { value: ms };
    return {
      value: insteadOfZero,
      warning: `must be greater than zero; using ${formatDuration(insteadOfZero)}`,
    };
  },
});
const duration = durationIn();
/** A timeout of zero usually means no timeout, and a very short one would fail every undo. */
const timeout = durationIn({ insteadOfZero: MAX_DURATION_MS });
/** A duration that may be zero. */
const wait = durationIn({ insteadOfZero: 0 });
const account = valueType('name', 'the name of a ServiceAccount; omit the setting for none', (name) =>
  isAccountName(name) ? name : undefined,
);
const httpsUrl = valueType('url', 'a URL that begins with https://', (url) =>
  URL.canParse(url) && new URL(url).protocol === 'https:' ? url : undefined,
);
const service = matching(
  'name:port',
  'NAME or NAME:PORT of a Service',
  /^[a-z0-9]([-a-z0-9]*[a-z0-9])?(:[0-9]{1,5})?$/,
);

const AUTHORIZATION = group('Authorization and identity', {
  'default-service-account': optional(account, {
    description: "ServiceAccount, in the plan's namespace, for plans that do not specify one",
    see: 'plans/permissions.md',
  }),
  authorization: setting(oneOf('Enforce', 'Warn', 'Off'), 'Enforce', {
    description: 'how admission handles requests from users who lack the required RBAC verbs',
    see: 'plans/permissions.md',
  }),
  'unverified-approvals': setting(onOff, 'false', {
    description:
      'without admission webhooks: accept answers to approvals although their author cannot be verified',
    see: 'plans/admission.md',
  }),
  'gitops-executions': setting(oneOf('RequestedAt', 'AsBefore'), 'RequestedAt', {
    description:
      'RequestedAt: an execution managed by a GitOps tool must set spec.requestedAt; AsBefore: the field is optional',
    see: 'plans/concepts.md',
  }),
});

const RATE_LIMITS = group('Concurrency and rate limits', {
  concurrency: setting(count(), '32', { description: 'maximum number of concurrent reconciles per kind' }),
  'start-window': setting(count(), '100', {
    description:
      'maximum number of started runs that no worker has picked up yet; further runs are queued and can be cancelled immediately',
    see: 'operate/configuration.md#start-limiter',
  }),
  'mirror-rate': setting(count(), '5', {
    description:
      'target status updates per second for live runs beyond the first 20; with more runs, each reports less often, but at least every 5s',
  }),
  'mirror-interval': setting(wait, '500ms', {
    description: 'minimum interval between status updates of a stage',
  }),
  'mirror-interval-large': setting(wait, '2s', {
    description: 'like --mirror-interval, for runs with more than 1,000 actions',
  }),
});

/** How long the changes of a run are collected into one status update. */
export const MIRROR_DEBOUNCE_MS = 250;

const TIMEOUTS = group('Timeouts and intervals', {
  'plan-wait': setting(wait, '30s', {
    description: 'how long to wait for a plan that has not been validated yet',
  }),
  silence: setting(duration, '30s', {
    description: 'how long a run may send no update before the bridge checks it in Temporal',
  }),
  'delete-wait': setting(wait, '2m', {
    description: 'how long a deleted execution waits for its cancelled run',
  }),
  'undo-step': setting(timeout, '15m', { description: 'timeout of one undo step, including all attempts' }),
  settle: setting(timeout, '5m', {
    description:
      'timeout for settling an interrupted action; --stop-wait sets how long a Job may take to stop',
  }),
  'stop-wait': setting(wait, '5m', {
    description:
      'how long to wait for the pods of a stopped Job after their grace period; remaining pods are reported in StopUnconfirmed',
  }),
  'pause-reminder': setting(duration, '10m', {
    description: 'interval between reminders about a paused stage',
  }),
  'orphan-interval': setting(duration, '60s', {
    description: 'interval between searches for runs whose execution no longer exists',
  }),
  'orphan-confirm': setting(duration, '30s', {
    description: 'minimum time between the two checks that must both find the execution missing',
  }),
  'task-wait': setting(duration, '30s', {
    description: 'how long a task may wait for a worker before the status reports it',
    hidden: true,
  }),
  'last-attempt': setting(wait, '10s', {
    description: 'time after which an attempt of a terminated stage is assumed to have stopped',
    hidden: true,
  }),
  resync: setting(duration, '10m', {
    description: 'interval at which every object is reconciled again',
    hidden: true,
  }),
});

const RETENTION = group('Retention', {
  'history-limit': optional(count({ min: 0 }), {
    description: 'number of finished executions to keep for a plan that sets no limit',
    otherwise: 'all',
    see: 'operate/configuration.md#retention-of-finished-executions',
  }),
  'ttl-after-finished': optional(durationIn({ insteadOfZero: 0, max: Infinity }), {
    description: 'how long to keep a finished execution if neither it nor its plan sets a TTL',
    otherwise: 'forever',
    see: 'operate/configuration.md#retention-of-finished-executions',
  }),
  'snapshot-unused': setting(duration, '1h', {
    description:
      'how long to keep a snapshot that no execution references, counted from the last run started from it',
  }),
  'retention-interval': setting(duration, '30s', {
    description: 'interval between checks for finished executions to delete',
    hidden: true,
  }),
});

const MIGRATIONS = group('Migrations', {
  'migration-namespaces': setting(listOf({ ...text, placeholder: 'name' }), GLOBAL_HUB_NAMESPACE, {
    description:
      'namespaces in which migrations are processed; any user who can create a migration there can move any cluster',
    see: 'hub-migration/overview.md',
  }),
  'migration-queue': setting(oneOf('pair', 'global'), 'pair', {
    description:
      'pair: one migration at a time per source and target; global: one migration at a time overall',
  }),
  'max-migrations': setting(count(), '8', { description: 'maximum number of concurrent migrations' }),
  'migration-delete-wait': optional(wait, {
    description: 'how long a deleted migration waits for its rollback',
    otherwise: 'until the rollback has ended',
  }),
  'migration-last-attempt': setting(duration, '60s', {
    description: 'time allowed for an attempt that starts after the deadline of its stage',
    hidden: true,
  }),
});

const PREVIOUS_CONTROLLER = group('Previous controller', {
  'previous-controller': setting(
    listOf({ ...text, placeholder: 'name' }),
    PREVIOUS_CONTROLLER_NAMES.join(','),
    {
      description:
        'substrings of Deployment names; nothing is started while a matching Deployment runs; empty disables the check',
      see: 'plans/from-bcs-drplan-controller.md',
    },
  ),
  'previous-controller-namespace': optional(
    { ...text, placeholder: 'name' },
    { description: 'search only this namespace for the previous controller', otherwise: 'all namespaces' },
  ),
  'previous-controller-check': setting(duration, '60s', {
    description: 'interval between checks for the previous controller',
    hidden: true,
  }),
});

/** Operators built with the task-flow kit share these settings. */
export const WEBHOOK = group('Admission', {
  'webhook-port': optional(port, {
    description: 'port of the admission webhooks',
    otherwise: 'no admission',
    see: 'plans/admission.md',
  }),
  'webhook-host': setting(host, '127.0.0.1', {
    description: 'bind address of the admission webhooks; use :: in a pod',
  }),
  'webhook-service': setting(service, 'drover-webhook:443', {
    description: "Service in the bridge's namespace through which the API server reaches the webhooks",
  }),
  'webhook-url': optional(httpsUrl, {
    description: 'https URL through which the API server reaches the webhooks, instead of the Service',
  }),
  'webhook-cert': optional(path, {
    description: 'serving certificate file, for externally managed certificates; requires --webhook-key',
    otherwise: 'the bridge generates its own',
  }),
  'webhook-key': optional(path, { description: 'private key file for --webhook-cert' }),
  'webhook-ca': optional(path, {
    description: 'CA bundle file for --webhook-cert; without it, another tool must inject the CA bundle',
  }),
  'webhook-register': setting(onOff, 'true', {
    description: 'manage the webhook configurations; false only injects the CA bundle into existing ones',
  }),
  'webhook-certificate-life': setting(
    durationIn({ insteadOfZero: HOUR_MS, max: MAX_CERTIFICATE_MS }),
    '2160h',
    {
      description:
        'lifetime of generated certificates, which are renewed after two thirds of it; their CA is valid forty times as long',
    },
  ),
});

const CODEC = group('Codec endpoint', {
  'codec-port': optional(port, {
    description:
      'port of the endpoint that decodes encrypted payloads for authorized Web UI users; requires --encryption-keys',
    otherwise: 'none',
    see: 'operate/encryption.md',
  }),
  'codec-host': setting(host, '127.0.0.1', {
    description: 'bind address of the codec endpoint; use :: in a pod',
  }),
  'codec-origins': setting(listOf({ ...text, placeholder: 'origin' }), '', {
    description: 'Web UI origins that may call the codec endpoint, such as https://temporal.example.com',
  }),
});

const IAC = group('Terraform runs', {
  'iac-global-namespace': optional(
    { ...text, placeholder: 'name' },
    {
      description: 'namespace whose global run tasks and notification targets apply to all workspaces',
      otherwise: 'none',
    },
  ),
  'iac-host-silence': setting(duration, '1m', {
    description: 'how long a host may send no update before its run reports HostSilent',
  }),
  'iac-kill-after': setting(duration, '1m', {
    description:
      'minimum time between interrupting an engine and killing it, so that it can save its state; a plan is then killed automatically',
  }),
});

const stuckAfter = (time: string, what: string) =>
  setting(duration, time, { description: `how long a placement waits ${what} before it is Stuck` });

const PLACEMENTS = group('Placements', {
  'placement-answer-wait': stuckAfter('2m', 'for the hub or a cluster to respond'),
  'placement-applied-wait': stuckAfter('2m', 'for a cluster to apply a manifest'),
  'placement-gate-wait': stuckAfter('10m', 'for a target, a fence or a MaintenanceMode'),
  'placement-secondary-wait': stuckAfter('15m', 'for a cluster to become Secondary'),
  'placement-final-sync-wait': stuckAfter('30m', 'for a final sync'),
  'placement-restore-wait': stuckAfter('30m', 'for a restore'),
  'placement-delete-wait': stuckAfter('5m', 'for a VolumeReplicationGroup to be deleted'),
  'placement-minute': setting(duration, '1m', {
    description: 'length of a minute for the polls, repairs and reminders of placements',
    hidden: true,
  }),
});

const SYSTEMS = group('Installation', {
  systems: setting(listOf({ ...oneOf(...FOREIGN_SYSTEMS), placeholder: 'system' }), '', {
    description: `systems to enable that take over another project's CRDs; they are disabled unless listed here: ${FOREIGN_SYSTEMS.join(', ')}`,
  }),
});

const OPTIONS = {
  ...INSTALLATION,
  ...SYSTEMS,
  ...AUTHORIZATION,
  ...probeOptions('8081, unless a metrics port is set'),
  ...WEBHOOK,
  ...KEYS,
  ...CODEC,
  ...ALARMS,
  ...IAC_SERVER,
  ...IAC,
  ...VCS_WEBHOOKS,
  ...RAMEN,
  ...PLACEMENTS,
  ...TIMEOUTS,
  ...RETENTION,
  ...REPORT_OPTIONS,
  ...SITE_OPTIONS,
  ...MIGRATIONS,
  ...RATE_LIMITS,
  ...PREVIOUS_CONTROLLER,
};

/** The values of the bridge's settings, by name. */
export type BridgeConfig = OptionValues<typeof OPTIONS>;

export const BRIDGE: ComponentDefinition<typeof OPTIONS> = {
  name: 'crd-bridge',
  summary:
    'Starts Temporal runs for DRPlanExecutions and updates their status. Configure the Temporal connection with the standard TEMPORAL_* variables.',
  options: OPTIONS,
  check: (values) => {
    const { 'webhook-cert': cert, 'webhook-key': key, 'codec-port': codec, 'encryption-keys': keys } = values;
    const { 'iac-server-url': url, 'iac-server-token': token } = values;
    return [
      ...((cert === undefined) === (key === undefined)
        ? []
        : ['--webhook-cert and --webhook-key must be set together']),
      ...((url === undefined) === (token === undefined)
        ? []
        : ['--iac-server-url and --iac-server-token must be set together']),
      ...(codec === undefined || keys !== undefined
        ? []
        : ['--codec-port needs --encryption-keys: there is nothing to decode']),
      ...checkAlarmOptions(values),
      ...checkVcsWebhookOptions(values),
      ...checkReportSettings(values),
      ...checkSiteSettings(values),
      ...findPortConflicts({
        ...probePortsByFlag(values),
        '--webhook-port': values['webhook-port'],
        '--codec-port': codec,
        '--alarm-port': values['alarm-port'],
        '--vcs-webhook-port': values['vcs-webhook-port'],
      }),
    ];
  },
  editDistance,
};

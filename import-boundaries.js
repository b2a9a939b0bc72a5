// Which code may import which. The linter enforces these tables, and `npm run imports` prints the actual imports.
import { readdirSync } from 'node:fs';
import { join } from 'node:path';

const readFolder = (folder) => readdirSync(join(import.meta.dirname, folder), { withFileTypes: true });

const WORKFLOW_FOLDERS = readFolder('workflows')
  .filter((entry) => entry.isDirectory())
  .map(({ name }) => name);

/** Every system has workflows, so a new system needs no entry here. */
const SYSTEMS = WORKFLOW_FOLDERS.filter((name) => name !== 'core');

/** The types and names that workflows share with other processes: `contract.ts`, `contract-*.ts` and `contract/`. */
const CONTRACTS = WORKFLOW_FOLDERS.flatMap((folder) =>
  readFolder(`workflows/${folder}`)
    .map(({ name }) => `workflows/${folder}/${name}`)
    .filter((path) => /\/contract(-[a-z]+)*(\.ts)?$/.test(path)),
);

/** These files define what a seal covers. Only processes that hold the seal keys import them. */
const SEALS = [
  'workflows/core/sealed-entity.ts',
  'workflows/plan/seals/sealed.ts',
  'workflows/plan/seals/adoption.ts',
];

/** A top-level folder may import only those before it, so no two import each other. */
const LAYERS =
  'api runtime kube shared workflows temporal activities worker crd-bridge restore components local client examples scripts demo bench test'.split(
    ' ',
  );

const BASE = ['api', 'kube', 'runtime', 'shared/records', 'shared/lookups'];
const RUNNER_PROTOCOL = 'shared/terraform/operation';
const MIGRATION_SHARED = 'activities/migration/shared';
/** What the hub agent and the gateway have in common. */
const REMOTE_HUBS = [...BASE, ...CONTRACTS, MIGRATION_SHARED, 'components/migration/shared'];
const RUNNER = [
  'api/terraform',
  'api/core/json.ts',
  'api/core/redact.ts',
  'api/core/refusal.ts',
  'api/core/version.ts',
  'api/core/warning.ts',
  'runtime',
];

/** A simulator that shared code with the product would share its bugs, so it uses only the Kubernetes client. */
const SIMULATOR = ['local', 'runtime/package-root.ts', 'kube/client.ts', 'kube/error.ts', 'kube/object.ts'];

/**
 * For each folder, the paths outside it that it may import. A file must satisfy every entry that contains it.
 *
 * @type {Record<string, string[]>}
 */
export const ALLOWED_IMPORTS = {
  api: [],
  kube: ['api/core'],
  runtime: [],
  'shared/records': ['api/core', 'kube'],
  'shared/lookups': ['api', 'kube'],
  workflows: ['api'],
  activities: [...BASE, ...CONTRACTS, ...SEALS, RUNNER_PROTOCOL],
  worker: [...BASE, RUNNER_PROTOCOL, 'workflows', 'activities'],
  'crd-bridge': [
    ...BASE,
    ...CONTRACTS,
    ...SEALS,
    'workflows/plan/seals/run-digest.ts',
    'workflows/plan/seals/seal-store.ts',
    'activities/plan/actions/clusternet/override-sources.ts',
    'temporal',
    MIGRATION_SHARED,
  ],

  restore: [
    ...BASE,
    ...CONTRACTS,
    // A takeover applies recorded outcomes by the rules of the workflow.
    'workflows/core/outcome.ts',
    'workflows/plan/action/outcome.ts',
    'workflows/plan/action/cluster-outcome.ts',
    // It ends a run by the bridge's pure rules.
    ...['base-update', 'projection', 'revert-end', 'unobserved'].map(
      (name) => `crd-bridge/plan/status/${name}.ts`,
    ),
    ...['order', 'treatment'].map((name) => `crd-bridge/plan/continuation/${name}.ts`),
    'crd-bridge/plan/start/identity.ts',
  ],
  temporal: [...BASE, ...CONTRACTS],
  // `drover/client`, and the code that it shares with the CLI, never connect to Temporal.
  'client/shared': ['api', 'kube'],
  'client/api': ['api', 'kube', 'client/shared'],
  // The CLI also starts the local environment, and runs preflight checks and surveys with the worker's own code.
  'client/cli': [
    ...BASE,
    ...CONTRACTS,
    'local',
    'temporal',
    'client/shared',
    'activities/core/egress.ts',
    'activities/plan/preflight',
    'activities/plan/actions/workloads',
    'activities/plan/actions/clusternet/child-cluster.ts',
    'activities/plan/actions/clusternet/override-sources.ts',
    'restore',
    'components/console/server/local.ts',
    'components/console/server/options.ts',
    'components/task-flow/kit/generate',
    MIGRATION_SHARED,
  ],

  // The console has no access to Temporal, and reads only plans and logs from the state server (O10.4).
  'components/console': BASE,
  'components/console/web': [
    'api/core',
    'api/plan/application/sites.ts',
    'api/plan/template/secret-names.ts',
    'api/plan/view/last-run-words.ts',
    'api/task-flow/holds.ts',
    'components/console/inputs.ts',
    'components/console/token-refresh.ts',
    'components/console/permissions.ts',
    'components/console/protocol.ts',
    'api/plan/report/page/format.ts',
    'api/plan/report/page/graph-layout.ts',
    'api/plan/report/page/ticks.ts',
  ],

  // The runner wraps one engine process. It must not be able to reach Kubernetes or Temporal.
  'components/terraform/runner': [...RUNNER, RUNNER_PROTOCOL],
  [RUNNER_PROTOCOL]: RUNNER,
  // The store keeps states and operations without interpreting them. Only the server uses it.
  'components/terraform/store': ['api/core', 'runtime'],
  'components/terraform/server': [...BASE, 'components/terraform/store'],

  [MIGRATION_SHARED]: BASE,
  'components/migration/shared': [...BASE, MIGRATION_SHARED],
  // The agent runs on a remote hub, so it has neither seal keys nor workflow code.
  'components/migration/hub-agent': REMOTE_HUBS,
  'components/migration/gateway': [...REMOTE_HUBS, 'temporal'],

  // The kit runs a bridge and a worker in the process of one operator.
  'components/task-flow/kit': [...BASE, ...CONTRACTS, 'activities', 'worker', 'crd-bridge', 'temporal'],
  // Like any third-party operator, it imports only `drover/operator`.
  'components/task-flow/oceanbase': [],

  local: [
    'api/core',
    'kube',
    'runtime',
    'shared/records',
    'api/task-flow/annotations.ts',
    'components/console/server/sign-in-link.ts',
    MIGRATION_SHARED,
  ],
  'local/clusternet': SIMULATOR,
  'local/placement': SIMULATOR,
  'local/oceanbase': ['kube', 'local/fake-node', 'runtime'],
  'local/hubs/simulator': ['local', 'kube', 'api/core/duration.ts'],
};

/** The modules of `api/` that workflow code may import. They use no schemas, YAML, Node.js APIs or clients. */
const SANDBOX_API = [
  'core/(duration|graph|group|json|phase|refusal|release|request-age|schema|sha256|text|trace-context|version|wait|warning)',
  'placement/(awaited-claims|control|names|peer-copy|recorded-copy|recorded-plan|requests|situation|steps|token)',
  'migration/(hub-link|messages|names|schema|signed-token|stages|warnings)',
  'plan/(consent|continuation|outage|progress|reasons|status-actions|types)',
  'plan/actions/(approval-answers|approval-inputs|default-retry|exec-limits|step-input|traits)',
  'plan/drill/placed-inputs',
  'plan/order/(hooks|nesting)',
  'plan/snapshot/(body-excerpt|hidden-values|parts|passed-values|run|views)',
  'plan/steering/(attempts|request|targets)',
  'plan/read-back/types',
  'plan/reasons/properties',
  'plan/runs/(copy-name|unanswered-steps)',
  'plan/undo/(action-effect|awaited-failovers|contents|effects|job-work|lean-outputs|missing-undo|other-cluster|report|shared-views|trace|undo)',
  'terraform/(engine/engine|operation/(operation|result|terms|verdict)|plans/facts|run-ends|run-stages|task-digest)',
];

/**
 * Restrictions on import specifiers, including packages. `types` sets whether a rule also covers `import type`.
 *
 * @type {{ files: RegExp, except: string[], imports: RegExp, types: boolean, message: string }[]}
 */
export const SPECIFIER_RULES = [
  {
    files: /^workflows\//,
    except: SEALS,
    imports: new RegExp(
      `^((\\.\\.?/)+(?!api/|runtime/)[a-z0-9/-]+\\.js|(\\.\\./)+api/(${SANDBOX_API.join('|')})\\.js|@temporalio/(workflow|common))$`,
    ),
    types: true,
    message: 'Workflow code may import only what runs in the sandbox: see import-boundaries.js.',
  },
  {
    files: /^workflows\//,
    except: [],
    imports: /^(?!.*\/api\/(core\/schema|plan\/reasons|migration\/(schema|signed-token))\.js$)/,
    types: false,
    message: 'Workflow code may import only the types of this file.',
  },
  {
    files: /^components\/console\//,
    except: [],
    imports: /^(?!@temporalio\/)/,
    types: true,
    message: 'The console has no access to Temporal.',
  },
  {
    // Every CLI invocation loads these files, so each command loads its implementation lazily.
    files: /^client\/cli\/[^/]+\/commands\//,
    except: [],
    imports:
      /^(commander|(.*\/)?shared\.js|.*\/(log-levels|output-format|request-texts|watch-options)\.js|.*\/api\/plan\/order\/hooks\.js)$/,
    types: false,
    message:
      'Import the implementation from work/ inside the action. A static import slows every CLI invocation.',
  },
];

/** These files import nothing of ours, so any folder may import them. */
const LEAVES = ['api/core/errors.ts', 'api/core/proxy.ts', 'runtime/poll.ts'];

const isIn = (path, folder) => path === folder || path.startsWith(`${folder}/`);
const foldersOf = (path) => path.split('/').slice(0, -1);

/** The system that a file belongs to, which is the first folder of its path that is named after one. */
const findSystem = (path) => foldersOf(path).find((folder) => SYSTEMS.includes(folder));

const isShared = (path) => foldersOf(path).includes('core') || isIn(path, 'crd-bridge/webhook');

/** What shared code may import from its own top-level folder. The other files there assemble the systems. */
const SHARED_IMPORTS = {
  'api/core': [],
  'activities/core': [],
  'client/cli/core': [],
  'crd-bridge/core': ['crd-bridge/config.ts'],
  'crd-bridge/webhook': ['crd-bridge/core', 'crd-bridge/config.ts'],
  'workflows/core': [],
  // The workflows of one system import nothing from those of another.
  ...Object.fromEntries(SYSTEMS.map((system) => [`workflows/${system}`, ['workflows/core']])),
};

function explainViolation(entries, from, to) {
  const violated = entries.find(
    ([folder, allowed]) => isIn(from, folder) && ![folder, ...allowed].some((path) => isIn(to, path)),
  );
  if (violated === undefined) return undefined;
  const [folder, allowed] = violated;
  return `${folder}/ may import only ${[`${folder}/`, ...allowed].join(', ')}.`;
}

function explainSharedCodeViolation(from, to) {
  const system = findSystem(to);
  if (isShared(from) && system !== undefined)
    return `This file is shared by all systems, so it may not import ${to}, which belongs to ${system}.`;
  const siblings = Object.entries(SHARED_IMPORTS).filter(([folder]) => isIn(to, foldersOf(folder).join('/')));
  return explainViolation(siblings, from, to);
}

/**
 * Returns why one file may not import another, or undefined if it may.
 *
 * @param {string} from path relative to the repository, such as `kube/client.ts`
 * @param {string} to likewise
 * @returns {string | undefined}
 */
export function explainForbiddenImport(from, to) {
  const [own, other] = [from, to].map((path) => LAYERS.indexOf(path.split('/')[0]));
  if (own >= 0 && other > own && !from.endsWith('.test.ts'))
    return `${LAYERS[own]}/ is a lower layer than ${LAYERS[other]}/: see import-boundaries.js.`;
  if (LEAVES.includes(to) && !isIn(from, 'components/task-flow/oceanbase')) return undefined;
  // Their tests continue and revert the runs that a takeover has concluded.
  if (
    from.endsWith('.test.ts') &&
    [from, to].every((path) => isIn(path, 'restore') || isIn(path, 'crd-bridge/plan'))
  )
    return undefined;
  // A test of shared code may use a real system as its example.
  const sharedCodeViolation = from.endsWith('.test.ts') ? undefined : explainSharedCodeViolation(from, to);
  return explainViolation(Object.entries(ALLOWED_IMPORTS), from, to) ?? sharedCodeViolation;
}

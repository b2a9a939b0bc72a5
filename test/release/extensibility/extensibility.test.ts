/**
 * Checks that adding a run kind, a long-lived kind or an action type takes only new files and one entry in each
 * registry. The test adds all three to a copy of the repository, builds and starts it, and runs them.
 */
import { execFile } from 'node:child_process';
import { cp, mkdir, mkdtemp, readdir, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';
import { promisify } from 'node:util';
import { tmpdir } from 'node:os';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { parse } from 'yaml';
import { createKubeClient } from '../../../kube/kubeconfig-client.js';
import type { KubeClient } from '../../../kube/client.js';
import { loadKubeConfig } from '../../../kube/config.js';
import type { KubeObject } from '../../../kube/object.js';
import { poll } from '../../support/poll.js';

const exec = promisify(execFile);
const TOY = 'test/release/extensibility/toy';

/** The lines to insert in each registry file: an import where needed, and an entry. */
const ENTRIES: Record<string, [after: string, line: string][]> = {
  'api/kinds.ts': [
    ["import { DR_KINDS } from './plan/kinds.js';", "import { TOY_KINDS } from './toy/kinds.js';"],
    ['  ...DR_KINDS,', '  ...TOY_KINDS,'],
  ],
  'activities/plan/preflight/needs/action-needs.ts': [['  Plan: undefined,', '  Echo: undefined,']],
  'api/plan/view/action-words.ts': [
    [
      'const SENTENCES: Record<ActionType, (action: Action, summary: string) => string> = {',
      '  Echo: (_, summary) => `Says ${summary}`,',
    ],
  ],
  'workflows/index.ts': [
    [
      "export { drStageRollback } from './plan/rollback/stage-rollback.js';",
      "export * from './toy/index.js';",
    ],
  ],
  'activities/index.ts': [
    [
      "import { createEntityActivities } from './core/entities.js';",
      "import { createToyActivities } from './toy/fetch-thing.js';",
    ],
    ['  ...createActionActivities(deps),', '  ...createToyActivities(),'],
  ],
  'crd-bridge/kinds.ts': [
    [
      "import { createPlanControllers } from './plan/controllers.js';",
      "import { createToyControllers } from './toy/controllers.js';",
    ],
    ['    ...terraform.controllers,', '    ...createToyControllers(whileActive),'],
  ],
  'api/plan/actions/table.ts': [
    ["import type { ActionDescriptor } from './descriptor.js';", "import { echo } from './echo.js';"],
    ['  Plan: plan,', '  Echo: echo,'],
  ],
  'activities/plan/actions/index.ts': [
    ["import { createHttpHandler } from './http/http.js';", "import { echoHandler } from './echo/echo.js';"],
    [
      '  Notify: ({ egress, traceRequest }) => createNotifyHandler(egress, traceRequest),',
      '  Echo: () => echoHandler,',
    ],
  ],
};

let repoCopy: string;
let kube: KubeClient;
const runInCopy = (command: string, ...args: string[]) =>
  exec(command, args, {
    cwd: repoCopy,
    maxBuffer: 64 * 1024 * 1024,
    env: { ...process.env, NO_COLOR: '1' },
  }).catch((error: Error & { stdout?: string }) => {
    throw new Error(`${error.message}\n${error.stdout ?? ''}`);
  });
const compile = (...args: string[]) =>
  runInCopy(process.execPath, 'node_modules/typescript/bin/tsc', ...args);
const drover = (...args: string[]) => runInCopy(process.execPath, 'bin/drover.js', ...args);

/** Copies the working tree: tracked files, and untracked files that are not ignored. */
async function copyRepository(to: string): Promise<void> {
  const { stdout } = await exec('git', ['ls-files', '-co', '--exclude-standard', '-z'], {
    maxBuffer: 64 * 1024 * 1024,
  });
  for (const file of stdout
    .split('\0')
    .filter((name) => name !== '' && !name.startsWith('test/release/extensibility/'))) {
    await mkdir(dirname(join(to, file)), { recursive: true });
    await cp(file, join(to, file)).catch((error: NodeJS.ErrnoException) => {
      // The file is deleted, but the deletion is not committed yet.
      if (error.code !== 'ENOENT') throw error;
    });
  }
  await mkdir(join(to, 'node_modules'));
  for (const name of (await readdir('node_modules')).filter((one) => one !== '.cache'))
    await symlink(join(process.cwd(), 'node_modules', name), join(to, 'node_modules', name));
  await cp('dist', join(to, 'dist'), { recursive: true });
}

async function addToyExtensions(to: string): Promise<void> {
  const found = await readdir(TOY, { recursive: true, withFileTypes: true });
  for (const entry of found.filter((one) => one.isFile())) {
    const file = join(entry.parentPath, entry.name);
    const place = join(to, relative(TOY, file).replace(/\.txt$/, ''));
    await mkdir(dirname(place), { recursive: true });
    await cp(file, place, { errorOnExist: true, force: false });
  }
  for (const [list, lines] of Object.entries(ENTRIES)) {
    let text = await readFile(join(to, list), 'utf8');
    for (const [after, line] of lines) {
      expect(text, `${list} has a line ${after}`).toContain(`${after}\n`);
      text = text.replace(`${after}\n`, `${after}\n${line}\n`);
    }
    await writeFile(join(to, list), text);
  }
}

beforeAll(async () => {
  repoCopy = await mkdtemp(join(tmpdir(), 'drover-extensibility-'));
  await copyRepository(repoCopy);
  await addToyExtensions(repoCopy);
  await compile('-p', 'tsconfig.check.json');
  await compile('-p', 'tsconfig.build.json', '--noCheck');
  await runInCopy(process.execPath, 'dist/scripts/generate.js');
  await runInCopy(process.execPath, 'dist/scripts/bundle.js');
  await drover('up', '--data-dir', '.drover');
  kube = createKubeClient(loadKubeConfig({ file: join(repoCopy, '.drover', 'kubeconfig') }));
}, 900_000);
afterAll(async () => {
  await drover('down', '--data-dir', '.drover').catch(() => undefined);
  await rm(repoCopy, { recursive: true, force: true });
});

const until = (
  kind: string,
  name: string,
  what: (found: KubeObject & WithStatus) => boolean,
  apiVersion: string,
) =>
  poll(
    () => kube.get<KubeObject & WithStatus>({ apiVersion, kind, namespace: 'default', name }),
    (found) => found !== undefined && what(found),
  );
interface WithStatus {
  status?: { phase?: string; message?: string; colour?: string; observedGeneration?: number };
}
const TOYS = 'toy.drover.dev/v1';
const DR = 'dr.bkbcs.tencent.com/v1alpha1';
const create = (apiVersion: string, kind: string, name: string, spec: object) =>
  kube.create({ apiVersion, kind, metadata: { name, namespace: 'default' }, spec });

it('passes the import rules with the new files', async () => {
  const { stdout } = await runInCopy(process.execPath, 'dist/scripts/check-imports.js');
  expect(stdout).toMatch(/0 forbidden imports/);
});

it('generates CRDs for the new kinds from their descriptors', async () => {
  const text = await readFile(join(repoCopy, 'deploy/crds/toy.drover.dev_errands.yaml'), 'utf8');
  expect(parse(text)).toMatchObject({ spec: { names: { kind: 'Errand', shortNames: ['errd'] } } });
});

it('runs a new run kind and lists it in the CLI', async () => {
  await create(TOYS, 'Errand', 'milk', { what: 'milk' });
  const found = await until('Errand', 'milk', ({ status }) => status?.phase === 'Succeeded', TOYS);
  expect(found?.status?.message).toBe('fetched milk');
  const { stdout } = await drover('get', 'errands', '--data-dir', '.drover');
  expect(stdout).toMatch(/milk +Succeeded/);
});

it('reconciles a new long-lived kind through creation, update and deletion', async () => {
  await create(TOYS, 'Lamp', 'desk', { colour: 'red' });
  await until('Lamp', 'desk', ({ status }) => status?.colour === 'red', TOYS);
  const key = { apiVersion: TOYS, kind: 'Lamp', namespace: 'default', name: 'desk' };
  await kube.patch(key, { spec: { colour: 'green' } }, { kind: 'merge' });
  const found = await until('Lamp', 'desk', ({ status }) => status?.observedGeneration === 2, TOYS);
  expect(found?.status).toMatchObject({ phase: 'Burning', colour: 'green' });
  const { stdout } = await drover('describe', 'lamp/desk', '--data-dir', '.drover');
  expect(stdout).toMatch(/Phase: +Burning/);
  await kube.delete(key);
  await poll(
    () => kube.get(key),
    (now) => now === undefined,
  );
});

it('validates files of a new kind in the CLI', async () => {
  const file = join(repoCopy, 'lamp.yaml');
  await writeFile(
    file,
    JSON.stringify({ apiVersion: TOYS, kind: 'Lamp', metadata: { name: 'a' }, spec: { colour: 1 } }),
  );
  await expect(drover('validate', file)).rejects.toThrow(
    'error InvalidField spec.colour: is 1; must be a string',
  );
});

it('runs, validates and describes a new action type', async () => {
  const spec = { actions: [{ name: 'say', type: 'Echo', echo: { text: 'hello' } }] };
  await create(DR, 'DRWorkflow', 'says', spec);
  await create(DR, 'DRPlan', 'says', {
    stages: [{ name: 's', workflows: [{ workflowRef: { name: 'says' } }] }],
  });
  await until('DRPlan', 'says', ({ status }) => status?.phase === 'Ready', DR);
  await create(DR, 'DRPlanExecution', 'says-1', { planRef: 'says', operationType: 'Execute' });
  const found = await until(
    'DRPlanExecution',
    'says-1',
    ({ status }) => status?.phase !== undefined && status.phase !== 'Running' && status.phase !== 'Pending',
    DR,
  );
  expect(JSON.stringify(found?.status)).toContain('"message":"hello"');
  const bad = { actions: [{ name: 'say', type: 'Echo', echo: { text: '' } }] };
  await expect(create(DR, 'DRWorkflow', 'bad', bad)).rejects.toThrow('echo.text');
});

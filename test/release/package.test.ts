/** Drover as a user gets it without a checkout: from a tarball and from a git URL, locally and globally. */
import { execFile, spawn } from 'node:child_process';
import { cp, mkdir, mkdtemp, readdir, rm, stat, symlink, writeFile } from 'node:fs/promises';
import { existsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { packageRoot } from '../../runtime/package-root.js';
import { packageVersion } from '../../runtime/package-version.js';
import { expectConsolePages } from '../local/console-pages.js';

const SLOW_MS = 20 * 60_000;
const TSC = join(packageRoot(), 'node_modules', '.bin', 'tsc');
/** Without what `npm run` has added, so that nothing is found through the checkout. */
const env = {
  ...Object.fromEntries(
    Object.entries(process.env).filter(([name]) => !/^(npm_|INIT_CWD|NODE_PATH|KUBECONFIG)/.test(name)),
  ),
  PATH: process.env.PATH?.split(':')
    .filter((folder) => !folder.endsWith('node_modules/.bin'))
    .join(':'),
  NO_COLOR: '1',
};

/** @returns stdout and stderr; a failure has both in its message */
async function run(cwd: string, program: string, ...args: string[]): Promise<string> {
  const { stdout, stderr } = await promisify(execFile)(program, args, {
    cwd,
    env,
    maxBuffer: 64 << 20,
  }).catch((error: Error & { stdout: string }) => {
    throw new Error(`${error.message}\n${error.stdout}`);
  });
  return stdout + stderr;
}

async function filesIn(folder: string): Promise<string[]> {
  const entries = await readdir(folder, { recursive: true, withFileTypes: true });
  return entries
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name).slice(folder.length + 1))
    .sort();
}

const modificationTimes = async (folder: string) =>
  Promise.all(
    (await filesIn(folder)).map(async (file) => `${file} ${(await stat(join(folder, file))).mtimeMs}`),
  );

let work: string;
beforeAll(async () => {
  work = await mkdtemp(join(tmpdir(), 'package-'));
});
afterAll(() => rm(work, { recursive: true, force: true }));

async function tarball(): Promise<string> {
  await run(packageRoot(), 'npm', 'pack', '--pack-destination', work);
  return join(work, `drover-${packageVersion()}.tgz`);
}

/** A repository of the working tree, so that uncommitted changes are tested too. */
async function gitUrl(): Promise<string> {
  const repository = await mkdtemp(join(work, 'repository-'));
  const listed = await run(
    packageRoot(),
    'git',
    'ls-files',
    '-z',
    '--cached',
    '--others',
    '--exclude-standard',
  );
  for (const file of listed.split('\0').filter((name) => name !== '' && existsSync(name)))
    await cp(file, join(repository, file));
  await run(repository, 'git', 'init');
  await run(repository, 'git', 'add', '--all');
  await run(
    repository,
    'git',
    '-c',
    'user.name=test',
    '-c',
    'user.email=test@example.com',
    'commit',
    '-qm',
    'test',
  );
  return `git+file://${repository}`;
}

describe('installed from a tarball', { timeout: SLOW_MS }, () => {
  let source: string;
  let project: string;
  let installed: string;
  let installOutput: string;
  let untouched: string[];
  const drover = (line: string) =>
    run(project, join(project, 'node_modules/.bin/drover'), ...line.split(' '));

  beforeAll(async () => {
    source = await tarball();
    project = await mkdtemp(join(work, 'project-'));
    installed = join(project, 'node_modules', 'drover');
    await writeFile(join(project, 'package.json'), '{ "type": "module" }');
    installOutput = await run(project, 'npm', 'install', source);
    untouched = await modificationTimes(installed);
  }, SLOW_MS);
  afterAll(() => drover('down'));

  it('has the components, CRDs, chart and examples, and no tests, sources or build tools', async () => {
    const files = await filesIn(installed);
    expect(files).toEqual(
      expect.arrayContaining([
        'dist/programs/crd-bridge.js',
        'dist/programs/worker.js',
        'dist/programs/console.js',
        'dist/console/index.html',
        'deploy/crds/dr.bkbcs.tencent.com_drplans.yaml',
        'deploy/chart/Chart.yaml',
        'examples/minimal/plan.yaml',
        'local/build/kwok/go.mod',
        'local/placement/crds/hub/placements.yaml',
        'local/clusternet/crds/subscriptions.yaml',
      ]),
    );
    const isSource = (file: string) => /(?<!\.d)\.ts$/.test(file) && !file.startsWith('examples/');
    expect(files.filter((file) => isSource(file) || /\.test\.|^test\//.test(file))).toEqual([]);
    const packages = await readdir(join(project, 'node_modules'));
    expect(
      packages.filter((name) => /^(typescript|webpack|vite|react|@swc|undici|@kubernetes)$/.test(name)),
    ).toEqual([]);
    expect(installOutput).not.toContain('EBADENGINE');
  });

  it('runs the demo, with which README.md and docs/zh/README.md begin', async () => {
    const output = await drover('demo');
    expect(output).toContain('Demo succeeded');
    expect(output).not.toContain('npx drover');
  });

  it('runs and reverts the plan that init writes', async () => {
    await drover('init');
    await drover('up');
    await drover('kubectl apply -f 00-rbac.yaml -f 10-workflow.yaml -f 20-plan.yaml');
    await drover('run failover --name first --watch --yes');
    expect(await drover('kubectl get configmap active-site -o jsonpath={.data.site}')).toBe('site-b');
    await drover('revert first --watch --yes');
    expect(await drover('kubectl get configmap active-site --ignore-not-found')).toBe('');
  });

  it('serves the console that up started, with its built pages', async () => {
    const [link = ''] = (await drover('console')).split('\n');
    await expectConsolePages(new URL(link).origin);
  });

  it('type-checks the operator and client examples under tsc --init', async () => {
    for (const example of ['cache-operator', 'client'])
      await cp(join(installed, 'examples', example), join(project, example), { recursive: true });
    await run(project, TSC, '--init');
    expect(await run(project, TSC)).toBe('');
    // An import that does not resolve in our declarations would silently turn types into `any`.
    expect(await run(project, TSC, '--noEmit', '--skipLibCheck', 'false')).toBe('');
  });

  it('runs the client example', async () => {
    expect(await run(project, process.execPath, 'client/run-plan.js')).toMatch(
      /failover-revert-\S+ Succeeded/,
    );
  });

  it('builds and runs the operator that init writes', { timeout: SLOW_MS }, async () => {
    const folder = join(project, 'my-operator');
    await drover('init --operator my-operator');
    // Drover itself is found in the project around it.
    await run(folder, 'npm', 'install');
    await run(folder, 'npm', 'run', 'build');
    await symlink(join(project, '.drover'), join(folder, '.drover'));
    await drover('kubectl apply -f my-operator/manifests/crds.yaml');
    await drover('kubectl wait --for=condition=Established -f my-operator/manifests/crds.yaml');
    const { pid } = spawn('npm', ['start'], {
      cwd: folder,
      env,
      detached: true,
      stdio: ['ignore', 'ignore', 'inherit'],
    });
    onTestFinished(() => void process.kill(-Number(pid), 'SIGKILL'));
    const merged = async (keys: number): Promise<unknown> => {
      await drover(`kubectl wait bundle/shop --for=jsonpath={.status.keys}=${keys} --timeout=180s`);
      return JSON.parse(await drover('kubectl get configmap shop -o jsonpath={.data}'));
    };
    await drover('kubectl apply -f my-operator/bundle.yaml');
    await drover('flow watch bundle/shop');
    expect(await merged(2)).toEqual({ DATABASE_HOST: 'db.example.com', MAIL_HOST: 'mail.example.com' });
    expect(await drover('kubectl get validatingwebhookconfigurations -o name')).toContain('/bundle-operator');
    const check = `
      import { checkEdits } from 'drover/operator';
      import operator, { Bundle } from './dist/operator.js';
      const kubeconfig = '.drover/kubeconfig';
      console.log(await checkEdits(operator, { kind: Bundle, namespace: 'default', name: 'shop', kubeconfig }));`;
    expect(await run(folder, 'node', '--input-type=module', '-e', check)).toContain("'spec.app': 'applied'");
    await drover('kubectl delete configmap shop-mail');
    expect(await merged(1)).toEqual({ DATABASE_HOST: 'db.example.com' });
  });

  it('stops, and has written nothing into its install directory, which may be read-only', async () => {
    expect(await drover('down')).toContain('is down');
    expect(await modificationTimes(installed)).toEqual(untouched);
  });

  it('has the same files as an installation from a git URL, which starts too', async () => {
    const other = await mkdtemp(join(work, 'project-'));
    await writeFile(join(other, 'package.json'), '{}');
    await run(other, 'npm', 'install', await gitUrl());
    expect(await filesIn(join(other, 'node_modules', 'drover'))).toEqual(await filesIn(installed));
    expect(await run(other, join(other, 'node_modules/.bin/drover'), '--version')).toContain(
      packageVersion(),
    );
  });

  it.each([
    ['the tarball', () => Promise.resolve(source)],
    ['a git URL', gitUrl],
  ])('installs globally from %s, with the native part of the Temporal SDK', async (_, getSource) => {
    const prefix = await mkdtemp(join(work, 'global-'));
    const empty = join(prefix, 'empty');
    await mkdir(empty);
    expect(
      await run(empty, 'npm', 'install', '--global', '--prefix', prefix, await getSource()),
    ).not.toContain('EBADENGINE');
    const global = (...args: string[]) => run(empty, join(prefix, 'bin', 'drover'), ...args);
    onTestFinished(async () => void (await global('down')));
    expect(await run(empty, join(prefix, 'bin', 'kubectl-dr'), '--version')).toContain(packageVersion());
    await global('up', '--ephemeral');
    expect(await global('status')).toMatch(/worker +running/);
  });
});

import { spawnSync } from 'node:child_process';
import { chmodSync, cpSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';

it.each([
  ['bin/drover.js', '18.20.4'],
  ['bin/drover.js', '20.18.3'],
  ['bin/prepare.js', '16.20.2'],
])('%s rejects Node.js %s with a one-sentence error', (script, version) => {
  const pretend = `data:text/javascript,Object.defineProperty(process.versions,"node",{value:"${version}"})`;
  expect(spawnSync(process.execPath, ['--import', pretend, script], { encoding: 'utf8' })).toMatchObject({
    status: 3,
    stderr: `error: Node.js ${version} is too old for Drover; install Node.js 20.19, 22 or 24\n`,
  });
});

it('a read-only checkout that needs a build reports an error and writes nothing', () => {
  const root = mkdtempSync(join(tmpdir(), 'drover-read-only-'));
  onTestFinished(() => {
    chmodSync(root, 0o700);
    rmSync(root, { recursive: true });
  });
  for (const path of ['bin', 'scripts/ensure-built.js', 'package.json', 'tsconfig.build.json'])
    cpSync(path, join(root, path), { recursive: true });
  mkdirSync(join(root, 'node_modules', 'typescript'), { recursive: true });
  chmodSync(root, 0o555);
  const before = readdirSync(root, { recursive: true });
  // File permissions do not apply to root.
  const dropRoot = 'data:text/javascript,if(process.getuid()===0)process.setuid(65534)';
  const args = ['--import', dropRoot, join(root, 'bin/drover.js'), '--version'];
  const { status, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8', cwd: root });
  expect(stderr).toMatch(
    /^error: \S+ needs a build but is read-only; run "npm run build" there as its owner.*\n$/,
  );
  expect(status).toBe(3);
  expect(readdirSync(root, { recursive: true })).toEqual(before);
});

it.each([
  ['exec', ''],
  ['pack', 'declarations'],
])('in a built checkout, the prepare script of "npm %s" compiles %j', (command, compiled) => {
  const root = mkdtempSync(join(tmpdir(), 'drover-prepare-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  for (const path of [
    'bin',
    'scripts/ensure-built.js',
    'scripts/prepare.js',
    'package.json',
    'tsconfig.build.json',
  ])
    cpSync(path, join(root, path), { recursive: true });
  for (const folder of ['node_modules/typescript', 'dist/programs', 'dist/scripts'])
    mkdirSync(join(root, folder), { recursive: true });
  writeFileSync(join(root, 'dist/scripts/declarations.js'), 'process.stdout.write("declarations")');
  writeFileSync(join(root, 'dist/programs/drover.js'), '');
  const options = { encoding: 'utf8', cwd: root, env: { npm_command: command } } as const;
  expect(spawnSync(process.execPath, ['bin/prepare.js'], options)).toMatchObject({
    status: 0,
    stderr: compiled,
  });
});

/** Help texts and messages name only the files and commands that a user of the installed package has. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { programName } from './core/program-name.js';
import { createTestCli } from './testing/command-line.js';

/** Not `workflows`: running workflows compare their messages with earlier ones, so a new wording can break a replay. */
const SHIPPED_CODE =
  'activities api client components crd-bridge demo kube local runtime temporal worker'.split(' ');

/** Non-comment lines, as `file:line: text`. */
const lines = SHIPPED_CODE.flatMap((dir) =>
  readdirSync(dir, { recursive: true, encoding: 'utf8' })
    .filter((file) => /(?<!\.test)\.ts$/.test(file))
    .flatMap((file) =>
      readFileSync(join(dir, file), 'utf8')
        .split('\n')
        .flatMap((text, at) => (/^\s*(\*|\/\*|\/\/)/.test(text) ? [] : `${dir}/${file}:${at + 1}: ${text}`)),
    ),
);

afterEach(() => vi.restoreAllMocks());

describe('messages', () => {
  it('name no page of docs/, no npm script and no npx', () => {
    expect(lines.length).toBeGreaterThan(10_000);
    const found = lines.filter((line) => /[ ('"`](docs\/|scripts\/|npm (run|test|ci)\b|npx )/.test(line));
    // `init --operator` names the scripts of the project that it writes, which its own test checks.
    const exempt = ['client/cli/core/program-name.ts', 'client/cli/task-flow/work/init.ts'];
    expect(found.filter((line) => !exempt.some((file) => line.startsWith(file)))).toEqual([]);
  });

  it('give the real path of a shipped file, or state that it is in the package', () => {
    const bare = lines.filter(
      (line) => / (deploy|examples)\/\w/.test(line) && !line.includes('Drover package'),
    );
    expect(bare).toEqual([]);
    const resolved = lines.flatMap((line) => [...line.matchAll(/shipped(?:Argument|Path)\('([^']+)'\)/g)]);
    expect(resolved.length).toBeGreaterThan(10);
    expect(resolved.map(([, file = '']) => file).filter((file) => !existsSync(file))).toEqual([]);
  });

  it('name an example by a path that works from another directory', async () => {
    const example = resolve('examples/minimal/plan.yaml');
    vi.spyOn(process, 'cwd').mockReturnValue(join(tmpdir(), 'elsewhere'));
    const { program, written } = createTestCli();
    await expect(program.parseAsync(['--help'], { from: 'user' })).rejects.toMatchObject({ exitCode: 0 });
    expect(written.join('')).toContain(example);
  });

  it('suggest npx only inside a checkout', () => {
    const environment = { env: { npm_command: 'exec' }, asKubectlPlugin: false };
    expect(programName(environment)).toBe('npx drover');
    vi.spyOn(process, 'cwd').mockReturnValue(join(tmpdir(), 'elsewhere'));
    expect(programName(environment)).toBe('drover');
  });
});

import { describe, expect, it } from 'vitest';
import { createTestCli } from './testing/command-line.js';

function setUp(asKubectlPlugin = false) {
  const line = createTestCli({ asKubectlPlugin });
  return { ...line, run: (...args: string[]) => line.program.parseAsync(args, { from: 'user' }) };
}

describe('the CLI', () => {
  it('prints its version', async () => {
    const { run, written } = setUp();
    await expect(run('--version')).rejects.toMatchObject({ exitCode: 0 });
    expect(written.join('')).toBe('1.2.3\n');
  });

  it('has at least one example for every command, under the name it was invoked by', async () => {
    const names = setUp(true).program.commands.map((command) => command.name());
    expect(names).toContain('run');
    for (const name of names) {
      const { run, written } = setUp(true);
      await expect(run(name, '--help')).rejects.toMatchObject({ exitCode: 0 });
      expect(written.join('')).toMatch(new RegExp(`Examples:[^]*kubectl dr .*${name}`));
    }
  });

  it.each([
    ['tf ap', ['approve']],
    ['-n run tf state pu', ['pull', 'push']],
    ['tf adopt network --f', ['--from', '--force']],
    ['get --namespace=shop -o ', ['json', 'yaml', 'name', 'wide']],
    ['completion ', ['bash', 'zsh', 'fish']],
    ['tf get run-', ['run-tasks', 'run-triggers']],
    ['_', []],
  ])('completes "%s"', async (line, words) => {
    const { run, out } = setUp();
    await run('__complete', '--', ...line.split(' '));
    expect(out).toEqual(words);
  });

  it.each([false, true])(
    'lists every command on one screen of 80 by 24 (as a plugin: %s) [O12.7]',
    async (asPlugin) => {
      const { run, written, program } = setUp(asPlugin);
      await expect(run('--help')).rejects.toMatchObject({ exitCode: 0 });
      const lines = written.join('').trimEnd().split('\n');
      expect(lines.length).toBeLessThan(24);
      expect(lines.filter(({ length }) => length > 80)).toEqual([]);
      const listed = lines.slice(0, lines.indexOf('Examples:')).join(' ').split(/[ ,]+/);
      const missing = program.commands
        .map((command) => command.name())
        .filter((name) => !listed.includes(name));
      expect(missing).toEqual(['__complete']);
    },
  );

  it('has the summaries, the global options and the exit codes in "help --all" [O12.7]', async () => {
    const { run, out, written } = setUp();
    await run('help', '--all');
    expect(out.join('')).toMatch(/--kubeconfig[^]*undo a run[^]*2 {4}with --watch: the run was Cancelled/);
    await run('help', 'placement', 'get');
    await run('help', 'tf', 'approve');
    expect(written.join('')).toMatch(/^Usage: drover placement get \[[^]*--reason/);
    await expect(run('help', 'tf', 'nothing')).rejects.toThrow('unknown command "nothing"');
  });

  it('suggests corrections for misspelled commands and options', async () => {
    const { run, written } = setUp();
    await expect(run('descrbe', 'x')).rejects.toMatchObject({ code: 'commander.unknownCommand' });
    await expect(run('run', 'x', '--wach')).rejects.toMatchObject({ code: 'commander.unknownOption' });
    expect(written.join('')).toContain('Did you mean describe?');
    expect(written.join('')).toContain('Did you mean --watch?');
  });

  it('rejects an unknown format, mode or kind', async () => {
    await expect(setUp().run('get', '-o', 'xml')).rejects.toThrow(/json, yaml/);
    await expect(setUp().run('run', 'x', '--run-mode', 'Fast')).rejects.toThrow(/Planned, Emergency, Drill/);
    await expect(setUp().run('get', 'pods')).rejects.toThrow(
      'unknown kind "pods"; expected one of workflows, plans, executions, policies',
    );
    await expect(setUp().run('cancel', 'plan/web')).rejects.toThrow('does not name an execution');
    await expect(setUp().run('cancel', 'web', '--terminate', '--force')).rejects.toThrow(
      /--terminate.*--force/,
    );
  });

  it('passes global options to a command, wherever they appear', async () => {
    const { run, codes, out } = setUp();
    await run('--data-dir', '/nonexistent/one', 'status', '-o', 'json');
    await run('status', '--data-dir', '/nonexistent/two', '-o', 'json');
    expect(codes).toEqual([3, 3]);
    expect(out.map((text) => (JSON.parse(text) as { dataDir: string }).dataDir)).toEqual([
      '/nonexistent/one',
      '/nonexistent/two',
    ]);
  });
});

import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { buildScriptCommand, findOptionalShell, SHELL_MISSING_NOTICE } from './script-interpreter.js';
import { withPipefail } from './script-pipefail.js';

function run(source: string, needsOwnShell = false) {
  const folder = mkdtempSync(join(tmpdir(), 'drover-script-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, 'script');
  writeFileSync(file, source);
  const [program, ...words] = withPipefail({ source }, buildScriptCommand({ source }, { needsOwnShell })).map(
    (word) => word.replace('/drover/script', file),
  );
  return spawnSync(program, words, { encoding: 'utf8' });
}

describe('the interpreter of a script [S11.7]', () => {
  it.each([
    ['true', ['sh', '-eu']],
    [' #!/bin/bash', ['sh', '-eu']],
    ['\n#!/usr/bin/python3', ['/usr/bin/python3']],
    ['#!/bin/sh -', ['sh', '-eu']],
    ['#!/bin/busybox sh -x\r\n', ['sh', '-x', '-eu']],
    ['#! /usr/bin/python3', ['/usr/bin/python3']],
    ['#!/usr/bin/env -S python3 -u\n', ['/usr/bin/env', '-S python3 -u']],
  ])('of %j is %j', (source, words) => {
    expect(buildScriptCommand({ source })).toEqual([...words, '/drover/script']);
    expect(findOptionalShell({ source })).toBeUndefined();
  });

  it("is the plan's, if that names one", () => {
    expect(buildScriptCommand({ source: '#!/bin/bash', command: ['sh'] })).toEqual(['sh', '/drover/script']);
  });

  it.each([
    '/bin/bash',
    '/usr/bin/env bash',
    '/nowhere/bash',
    '/bin/bash -euo pipefail',
    '/bin/bash # promote',
  ])('is bash with -eu for #!%s', (line) => {
    const ended = run(`#!${line}\nif [[ 500 -gt 10 ]]; then echo lags; fi\nfalse\necho promoted`);
    expect(ended).toMatchObject({ status: 1, stdout: 'lags\n', stderr: '' });
  });

  it.each(['/bin/bash', '/nowhere/bash', '/bin/bash --norc'])('fails in a pipe under #!%s', (line) => {
    expect(run(`#!${line}\nfalse | cat\necho copied`)).toMatchObject({ status: 1, stdout: '', stderr: '' });
    expect(run(`#!${line}\nset +o pipefail\nfalse | cat\necho copied`).stdout).toBe('copied\n');
  });

  it('gets pipefail under sh only if that has the option', () => {
    const hasOption = spawnSync('sh', ['-o', 'pipefail', '-c', ':']).status === 0;
    expect(run('echo ran\nfalse | cat')).toMatchObject({
      status: hasOption ? 1 : 0,
      stdout: 'ran\n',
      stderr: '',
    });
  });

  it.each([{ source: '#!/usr/bin/python3' }, { source: 'true', command: ['sh', '-eu'] }])(
    'gets no pipefail for %j',
    (script) => {
      expect(withPipefail(script, buildScriptCommand(script))).toEqual(buildScriptCommand(script));
    },
  );

  it('is no other shell than its own if that is required', () => {
    expect(run('#!/bin/bash\n[[ 1 ]] && echo ran', true)).toMatchObject({ status: 0, stdout: 'ran\n' });
  });

  it.skipIf(spawnSync('sh', ['-c', 'command -v ksh']).status === 0)(
    'is none if the shell is missing, or sh with a notice where that may stand in',
    () => {
      const refused = run('#!/bin/ksh\necho ran', true);
      expect(refused).toMatchObject({ status: 127, stdout: '' });
      expect(refused.stderr).toContain('the image lacks /bin/ksh');
      expect(run('#!/bin/ksh\necho ran\nfalse\necho on')).toMatchObject({
        status: 1,
        stdout: 'ran\n',
        stderr: `${SHELL_MISSING_NOTICE}\n`,
      });
    },
  );
});

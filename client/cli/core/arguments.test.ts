import { Command } from 'commander';
import { describe, expect, it } from 'vitest';
import { separateKubectlArguments } from './arguments.js';

const program = new Command()
  .option('--data-dir <dir>')
  .option('--encryption-keys <dir>')
  .option('-n, --namespace <name>')
  .option('--no-color');

describe('arguments for kubectl', () => {
  it('does not parse options that follow kubectl', () => {
    expect(separateKubectlArguments(program, ['kubectl', 'get', 'drpx', '-n', 'x', '--help'])).toEqual([
      'kubectl',
      '--',
      'get',
      'drpx',
      '-n',
      'x',
      '--help',
    ]);
  });

  it('finds the command after options with and without a value', () => {
    expect(
      separateKubectlArguments(program, ['--no-color', '--data-dir', 'kubectl', 'kubectl', '-o', 'yaml']),
    ).toEqual(['--no-color', '--data-dir', 'kubectl', 'kubectl', '--', '-o', 'yaml']);
  });

  it('skips option values in both the separate and the = form', () => {
    const words = ['--encryption-keys', 'secret:ns/keys', '-n', 'kubectl', '--namespace=x', 'kubectl', 'get'];
    expect(separateKubectlArguments(program, words)).toEqual([...words.slice(0, -1), '--', 'get']);
  });

  it('leaves other commands unchanged', () => {
    expect(separateKubectlArguments(program, ['run', 'kubectl'])).toEqual(['run', 'kubectl']);
    expect(separateKubectlArguments(program, ['--help'])).toEqual(['--help']);
  });
});

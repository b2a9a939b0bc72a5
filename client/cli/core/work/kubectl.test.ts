import { describe, expect, it } from 'vitest';
import { needsNoCluster, extractDataDirFlag } from './kubectl.js';

describe('extractDataDirFlag', () => {
  it.each<[string[], ReturnType<typeof extractDataDirFlag>]>([
    [['get', 'drpx'], { args: ['get', 'drpx'] }],
    [['apply', '-f', 'x', '--data-dir', '/d'], { args: ['apply', '-f', 'x'], dataDir: '/d' }],
    [['--data-dir=/d', 'get', 'drp'], { args: ['get', 'drp'], dataDir: '/d' }],
    [['exec', 'p', '--', 'ls', '--data-dir', 'x'], { args: ['exec', 'p', '--', 'ls', '--data-dir', 'x'] }],
  ])('reads %j', (args, expected) => {
    expect(extractDataDirFlag(args)).toEqual(expected);
  });
});

describe('needsNoCluster', () => {
  it.each([
    [[]],
    [['--help']],
    [['help', 'apply']],
    [['get', '-h']],
    [['--kubeconfig', 'f', 'get']],
    [['get', '--kubeconfig=f']],
  ])('is true for %j', (args) => {
    expect(needsNoCluster(args)).toBe(true);
  });

  it.each([
    [['get', 'drpx']],
    [['exec', 'p', '--', 'df', '-h']],
    [['exec', 'p', '--', 'x', '--kubeconfig=f']],
  ])('is false for %j', (args) => {
    expect(needsNoCluster(args)).toBe(false);
  });
});

import { describe, expect, it } from 'vitest';
import type { DRPlan, DRWorkflow } from './types.js';
import { findUnusedParams } from './unused-params.js';

const plan: DRPlan = {
  metadata: { name: 'p', namespace: 'n' },
  spec: {
    globalParams: [{ name: 'region', value: 'eu' }],
    stages: [{ name: 's', when: 'params.go == "yes"', workflows: [{ workflowRef: { name: 'w' } }] }],
  },
};
const workflow: DRWorkflow = {
  metadata: { name: 'w', namespace: 'n' },
  spec: {
    parameters: [{ name: 'target', required: true }],
    actions: [
      {
        name: 'a',
        type: 'HTTP',
        http: { url: 'https://x.example/{{ .params.site-b }}' },
        when: 'params["drain"] == "1"',
      },
    ],
  },
};
const warnings = (...names: string[]): string[] =>
  findUnusedParams(
    names.map((name) => ({ name, value: 'x' })),
    plan,
    [workflow],
  );

describe('unused parameters', () => {
  it('exclude those that are declared or referenced', () => {
    expect(warnings('region', 'go', 'target', 'site-b', 'drain')).toEqual([]);
  });

  it('are reported with a suggestion, even if they are a prefix of another name [S2.5]', () => {
    expect(warnings('targe')).toEqual(['parameter "targe" is not used; did you mean "target"?']);
    expect(warnings('regoin')).toEqual(['parameter "regoin" is not used; did you mean "region"?']);
    expect(warnings('site')[0]).toMatch(/^parameter "site" is not used/);
    expect(warnings('zzzzzz')).toEqual(['parameter "zzzzzz" is not used']);
  });
});

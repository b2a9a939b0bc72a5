import { parseAllDocuments } from 'yaml';
import { describe, expect, it } from 'vitest';
import { fakePodAnnotations, buildKwokStages } from './stages.js';

interface Stage {
  metadata: { name: string };
  spec: {
    resourceRef: { kind: string };
    selector: { matchExpressions: { key: string; operator: string }[] };
    delay?: { durationMilliseconds: number; durationFrom: { expressionFrom: string } };
    next: { delete?: boolean; patches?: { template: string }[] };
  };
}

const stages = parseAllDocuments(buildKwokStages()).map((d) => d.toJS() as Stage);
const stage = (name: string): Stage => stages.find((s) => s.metadata.name === name)!;

describe('buildKwokStages', () => {
  it('has stages for the node and for pods', () => {
    expect(stages.map((s) => `${s.spec.resourceRef.kind} ${s.metadata.name}`)).toEqual([
      'Node node-ready',
      'Pod start',
      'Pod end',
      'Pod remove',
    ]);
  });

  it('completes Job pods according to their annotations', () => {
    const { selector, delay, next } = stage('end').spec;
    expect(delay?.durationFrom.expressionFrom).toBe(
      `.metadata.annotations["${fakePodAnnotations.duration}"]`,
    );
    expect(next.patches?.[0]?.template).toContain(`index $a "${fakePodAnnotations.exitCode}"`);
    expect(selector.matchExpressions).toContainEqual({
      key: `.metadata.annotations["${fakePodAnnotations.hang}"]`,
      operator: 'DoesNotExist',
    });
  });

  it('removes deleted pods without touching their finalizers', () => {
    expect(stage('remove').spec.next).toEqual({ delete: true });
  });

  it('delays the removal of deleted pods, and never removes those annotated not to stop', () => {
    const { selector, delay } = stage('remove').spec;
    expect(delay).toMatchObject({
      durationMilliseconds: 1000,
      durationFrom: { expressionFrom: `.metadata.annotations["${fakePodAnnotations.stop}"]` },
    });
    expect(selector.matchExpressions).toContainEqual({
      key: `.metadata.annotations["${fakePodAnnotations.neverStops}"]`,
      operator: 'DoesNotExist',
    });
  });
});

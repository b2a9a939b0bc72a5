import { expect, it } from 'vitest';
import type { Action } from '../types.js';
import { withRecordedDefaults } from './recorded-defaults.js';

/** Returns the recorded form of a step as an action and as a rollback. */
function record(step: Pick<Action, 'type' | 'http' | 'job'>): Pick<Action, 'http' | 'job'>[] {
  const [action] = withRecordedDefaults({ actions: [{ name: 'a', ...step, rollback: step }] }).actions;
  return [action ?? {}, action?.rollback ?? {}];
}

it.each([
  [{}, 'Never', false, 0],
  [{ backoffLimit: 3 }, 'Never', false, 3],
  [{ podFailurePolicy: {} }, 'Never', false, undefined],
  [{}, 'OnFailure', false, undefined],
  [{}, 'Never', true, undefined],
])(
  'a Job with %j, %s and readOnly %s has the backoffLimit %s [S3.6]',
  (more, restartPolicy, readOnly, limit) => {
    const spec = { ...more, template: { spec: { restartPolicy } } };
    for (const { job } of record({ type: 'Job', job: { readOnly, template: { spec } } }))
      expect(job?.template).toEqual({ spec: { ...spec, backoffLimit: limit } });
  },
);

it.each([
  [{ body: '<a>{{ .params.p }}</a>' }, 'XML'],
  [{ body: '<a>{{ .params.p }}</a>', headers: { 'content-type': '{{ .params.type }}' } }, 'XML'],
  [{ body: '<a>{{ .params.p }}</a>', escape: 'None' as const }, 'None'],
  [{ body: '<a>{{ .params.p }}</a>', headers: { 'Content-Type': 'text/plain' } }, undefined],
  [{ body: '{{ .params.p }}', headers: { 'Content-Type': 'text/xml' } }, undefined],
  [{ body: '{"a": "{{ .params.p }}"}' }, undefined],
])('a request with %j has escape %s [S8.11]', (request, escape) => {
  for (const { http } of record({ type: 'HTTP', http: { url: 'https://dns.example/', ...request } }))
    expect(http?.escape).toBe(escape);
});

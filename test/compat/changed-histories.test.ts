/** Replays the histories of the releases after changes that must not affect a live run. */
import { expect, it } from 'vitest';
import { traceHeaders } from '../../workflows/core/contract-trace.js';
import { readWorkflowBundles } from './bundles.js';
import type { RecordedHistory } from './histories.js';
import { readAllHistories, replay } from './replay.js';
import { rewordBundle } from './reworded.js';

const comparesSentences = ({ file, workflowType }: RecordedHistory): boolean =>
  ['drPlacement', 'drCluster'].includes(workflowType) && /releases.0\.[12]\./.test(file);

it(
  'replays with tracing switched on, and with every sentence reworded apart from early placements [O10.7]',
  { timeout: 900_000 },
  async () => {
    const bundles = readWorkflowBundles();
    const reworded = bundles.map((bundle) => ({ ...bundle, code: rewordBundle(bundle.code) }));
    const traced = readAllHistories().map(addTraceHeader);
    let endedSpans = 0;
    const sinks = { trace: { ended: { fn: () => void (endedSpans += 1), callDuringReplay: true } } };
    expect(await replay(bundles, traced.filter(comparesSentences), sinks)).toEqual([]);
    expect(
      await replay(
        reworded,
        traced.filter((one) => !comparesSentences(one)),
        sinks,
      ),
    ).toEqual([]);
    expect(endedSpans).toBeGreaterThan(traced.length / 2);
  },
);

function addTraceHeader(recordedHistory: RecordedHistory): RecordedHistory {
  const headers = traceHeaders({ traceparent: '00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01' });
  // The JSON form of a history has bytes in base64.
  const fields: unknown = JSON.parse(
    JSON.stringify(headers, function (this: Record<string, unknown>, key, value: unknown) {
      const original = this[key];
      return original instanceof Uint8Array ? Buffer.from(original).toString('base64') : value;
    }),
  );
  const history = structuredClone(recordedHistory.history);
  Object.assign(history.events[0]?.workflowExecutionStartedEventAttributes ?? {}, { header: { fields } });
  return { ...recordedHistory, history };
}

/** A request for a whole site takes a while, so it outlives its dialog, and the page shows its progress meanwhile (O10.19). */
import { useEffect, type ReactNode } from 'react';
import { useLocation } from 'wouter';
import { groupBy } from '../../../../api/core/group-by.js';
import type { GroupOrder, GroupResult } from '../../protocol.js';
import { useText } from '../i18n/language.js';
import { postJson, UNREACHABLE, type Reply } from '../state/api.js';
import { createStore, useStore } from '../state/store.js';
import { Notice } from '../ui/states.js';
import { LongText } from '../ui/text.js';
import { Names } from './names.js';

const last = createStore<{ order: GroupOrder; reply?: Reply<GroupResult> } | undefined>(undefined);

export async function sendGroupOrder(order: GroupOrder): Promise<GroupResult | undefined> {
  last.set({ order });
  const reply = await postJson<GroupResult>('/api/groups', order);
  last.set({ order, reply });
  return reply.ok ? reply.value : undefined;
}

const countSent = ({ outcomes }: GroupResult): number =>
  outcomes.filter(({ refusal }) => refusal === undefined).length;

const isFlawless = (result: GroupResult): boolean =>
  result.changed === 0 &&
  result.outcomes.every(({ refusal, warnings = [] }) => (refusal ?? warnings[0]) === undefined);

export function OrderNotice(): ReactNode {
  const t = useText();
  const [path] = useLocation();
  const { order, reply } = useStore(last) ?? {};
  // What has gone wrong stays until it is closed.
  useEffect(() => {
    const answer = last.get()?.reply;
    if (answer?.ok === true && isFlawless(answer.value)) last.set(undefined);
  }, [path]);
  if (order === undefined) return undefined;
  if (reply === undefined) return <Notice tone="running">{t.sendingRequests(order.keys.length)}</Notice>;
  const close = (
    <button type="button" className="link" onClick={() => last.set(undefined)}>
      {t.close}
    </button>
  );
  if (!reply.ok)
    return (
      <Notice tone="failure">
        {reply.problem === UNREACHABLE ? t.outcomeUnknown : t.problem(reply.problem)} {close}
      </Notice>
    );
  const { outcomes, changed } = reply.value;
  const notes = outcomes.flatMap((one) =>
    [one.refusal ?? [], one.warnings ?? []].flat().map((text) => ({ ...one, text })),
  );
  const sent = countSent(reply.value);
  return (
    <Notice tone={isFlawless(reply.value) ? 'success' : sent < order.keys.length ? 'failure' : 'warning'}>
      <strong>{t.sentRequests(sent, order.keys.length)}</strong> {changed > 0 && t.changedMeanwhile(changed)}{' '}
      {close}
      {notes.length > 0 && (
        <section className="entries">
          <ul tabIndex={0} aria-label={t.result}>
            {[...groupBy(notes, ({ text }) => text)].map(([text, own]) => (
              <li key={text}>
                <Names applications={own} />
                <LongText text={text} />
              </li>
            ))}
          </ul>
        </section>
      )}
    </Notice>
  );
}

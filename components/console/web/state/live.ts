/** The live state of the topics that the page's components use. They share the tab's one stream. */
import { useEffect, useState } from 'react';
import { formatTopic } from '../../protocol.js';
import type { Problem, StreamMessage, Topic, TopicMessage, TopicStates, TopicType } from '../../protocol.js';
import { applyPatch } from './apply-patch.js';
import { readClock, setServerTime } from './clock.js';
import { keepStreamOpen } from './connection.js';
import { showSignIn } from './session.js';
import { createStore, useStore } from './store.js';

export type Live<State> = (
  | { status: 'loading' }
  | { status: 'ready'; state: State }
  | { status: 'gone' }
  | { status: 'refused'; problem: Problem }
) & {
  /** Set while the state may be outdated. `since` is in Unix milliseconds. */
  outage?: { since: number; problem: Problem } | undefined;
};

const LOADING: Live<never> = { status: 'loading' };
/** Over HTTP/1.1, a browser has only six connections for all tabs, so a hidden tab gives up its own quickly. */
const HIDDEN_MS = 1000;

const topics = createStore<ReadonlyMap<string, Live<unknown>>>(new Map());
const users = new Map<string, number>();
let stream: { key: string; stop: AbortController } | undefined;
let timer: ReturnType<typeof setTimeout> | undefined;
/** When the API server was last known to answer. */
let heardAt: number | undefined;

function reduce(live: Live<unknown>, message: TopicMessage): Live<unknown> {
  switch (message.type) {
    case 'snapshot':
      return { status: 'ready', state: message.state };
    case 'patch':
      return live.status === 'ready' ? { ...live, state: applyPatch(live.state, message.operations) } : live;
    case 'gone':
      return { status: 'gone' };
    case 'refused':
      return { status: 'refused', problem: message.problem };
    case 'stale':
      return withOutage(live, { reason: 'ClusterUnavailable', message: message.message });
  }
}

const withOutage = (live: Live<unknown>, problem: Problem): Live<unknown> => ({
  ...live,
  outage: { since: live.outage?.since ?? heardAt ?? readClock(), problem },
});

function update(change: (live: Live<unknown>, topic: string) => Live<unknown>): void {
  topics.set(
    new Map([...users.keys()].map((topic) => [topic, change(topics.get().get(topic) ?? LOADING, topic)])),
  );
}

function onMessage(message: StreamMessage): void {
  if (message.type !== 'ping')
    return update((live, topic) => (topic === message.topic ? reduce(live, message) : live));
  setServerTime(message.now);
  heardAt = readClock();
}

const onOutage = (problem: Problem): void => update((live) => withOutage(live, problem));

function reconnect(): void {
  const wanted = document.hidden ? [] : [...users.keys()].sort();
  if (stream?.key === wanted.join()) return;
  stream?.stop.abort();
  stream = { key: wanted.join(), stop: new AbortController() };
  if (wanted.length > 0)
    void keepStreamOpen(wanted, { onMessage, onOutage, onSignedOut: showSignIn }, stream.stop.signal);
  else onOutage({ reason: 'TabHidden', message: 'The tab was hidden.' });
}

/** Has the server send every topic again, for a page that has learned that it is outdated. */
export function refreshTopics(): void {
  stream?.stop.abort();
  stream = undefined;
  scheduleReconnect();
}

/** Waits until all components of a page have asked for their topics. */
function scheduleReconnect(): void {
  clearTimeout(timer);
  timer = setTimeout(reconnect, document.hidden ? HIDDEN_MS : 0);
}

function subscribe(topic: string): () => void {
  users.set(topic, (users.get(topic) ?? 0) + 1);
  document.addEventListener('visibilitychange', scheduleReconnect);
  scheduleReconnect();
  return () => {
    const remaining = (users.get(topic) ?? 1) - 1;
    if (remaining > 0) users.set(topic, remaining);
    else users.delete(topic);
    scheduleReconnect();
  };
}

export function useLiveTopics<T extends TopicType>(wanted: readonly Topic<T>[]): Live<TopicStates[T]>[] {
  const names = wanted.map(formatTopic);
  const key = JSON.stringify(names);
  useEffect(() => {
    const releases = (JSON.parse(key) as string[]).map(subscribe);
    return () => releases.forEach((release) => release());
  }, [key]);
  const all = useStore(topics);
  return names.map((name) => (all.get(name) ?? LOADING) as Live<TopicStates[T]>);
}

export const useLive = <T extends TopicType>(topic: Topic<T>): Live<TopicStates[T]> =>
  useLiveTopics([topic])[0]!;

/** Returns the outage that has lasted longest, but not one that a reconnect ends at once. */
export function useOutage(): Live<unknown>['outage'] {
  const outages = [...useStore(topics).values()].flatMap(({ outage }) => outage ?? []);
  const [first] = outages.sort((a, b) => a.since - b.since);
  const [shown, setShown] = useState<number>();
  const since = document.hidden ? undefined : first?.since;
  useEffect(() => {
    const delay = setTimeout(() => setShown(since), 1500);
    return () => clearTimeout(delay);
  }, [since]);
  return first?.since === shown ? first : undefined;
}

/** One server-sent event stream for each tab, which carries all topics of its page (O10.6). */
import { once, setMaxListeners } from 'node:events';
import type { ServerResponse } from 'node:http';
import type { StreamMessage, Topic, TopicMessage, TopicType } from '../../protocol.js';
import type { Location } from '../cluster/kinds.js';
import type { UserContext } from '../context.js';
import { HttpError, toHttpError, type Exchange } from '../http.js';
import { streamLog, streamPlanText, whileUnavailable } from '../terraform/topics.js';
import { streamApplications } from './applications.js';
import { streamEvents } from './events.js';
import { streamGroup } from './group.js';
import { listenToApiServer } from './heartbeat.js';
import { streamJobLog } from './job-log.js';
import { streamList } from './list.js';
import { streamMoves } from './moves.js';
import { streamObject } from './object.js';
import { streamRuns } from './runs.js';
import { streamSite } from './site.js';
import type { TopicSource } from './source.js';

const SOURCES: Readonly<Record<TopicType, TopicSource>> = {
  list: streamList,
  unowned: streamList,
  applications: streamApplications,
  group: streamGroup,
  moves: streamMoves,
  runs: streamRuns,
  site: streamSite,
  object: streamObject,
  events: streamEvents,
  plan: whileUnavailable(streamPlanText),
  log: whileUnavailable(streamLog),
  'job-log': streamJobLog,
};
const NAMELESS_TYPES = new Set(['list', 'unowned', 'applications', 'moves', 'runs', 'site']);

/** The overview has a topic for each kind of each operator. */
const MAX_TOPICS = 64;
/** Hidden tabs close their streams, so a session reaches this only by mistake. */
const MAX_STREAMS_PER_SESSION = 20;

export function createStreamHandler(): (user: UserContext, exchange: Exchange) => Promise<void> {
  const open = new Map<ServerResponse, string>();
  return async (user, { response, query }) => {
    const names = [...new Set(query.getAll('topic'))];
    if (names.length > MAX_TOPICS)
      throw new HttpError(
        400,
        'BadRequest',
        `A stream has at most ${MAX_TOPICS} topics, not ${names.length}.`,
      );
    if ([...open.values()].filter((id) => id === user.session.id).length >= MAX_STREAMS_PER_SESSION) {
      const message = `You have ${MAX_STREAMS_PER_SESSION} live pages open. Close one, and this page loads by itself.`;
      throw new HttpError(429, 'TooManyPages', message);
    }
    const stop = new AbortController();
    // Every topic listens to it.
    setMaxListeners(0, stop.signal);
    open.set(response, user.session.id);
    response.once('close', () => stop.abort());
    const forgetSession = user.sessions.onEnd(user.session, () => stop.abort());
    // The second header keeps nginx from buffering.
    response.writeHead(200, { 'content-type': 'text/event-stream', 'x-accel-buffering': 'no' });
    const ping = (): void => void response.write(formatMessage({ type: 'ping', now: user.api.now() }));
    ping();
    await Promise.all([
      beat(user, names, { response, stop, ping }),
      ...names.map((name) => pump(user, name, { response, stop, ping })),
    ]);
    forgetSession();
    open.delete(response);
    response.end();
  };
}

const formatMessage = (message: StreamMessage): string => `data: ${JSON.stringify(message)}\n\n`;

interface Connection {
  response: ServerResponse;
  stop: AbortController;
  ping: () => void;
}

/** Pings for as long as the API server answers, and ends when the stream does. */
async function beat(
  { api }: UserContext,
  topics: readonly string[],
  { response, stop, ping }: Connection,
): Promise<void> {
  let wasSilent = false;
  for await (const message of listenToApiServer(api, stop.signal)) {
    if (stop.signal.aborted) return;
    if (message !== undefined)
      for (const topic of topics) response.write(formatMessage({ type: 'stale', message, topic }));
    // The page reconnects, and gets all its topics again.
    else if (wasSilent) stop.abort();
    else ping();
    wasSilent ||= message !== undefined;
  }
}

/** Sends the messages of one topic until it or the stream ends. Never rejects. */
async function pump(user: UserContext, name: string, { response, stop, ping }: Connection): Promise<void> {
  const { signal } = stop;
  const write = (message: TopicMessage): boolean =>
    response.write(formatMessage({ ...message, topic: name }));
  try {
    const topic = parseTopic(name);
    // The name of a group is that of a site, not of an object.
    const address = topic.type === 'group' ? { ...topic, name: '' } : topic;
    const location: Location = await user.kinds.locate(user.api, address);
    for await (const message of SOURCES[topic.type]({ user, topic, location, signal })) {
      // The API server's time is known once it has responded.
      if (message.type === 'snapshot') ping();
      if (!write(message)) await once(response, 'drain', { signal });
    }
  } catch (error) {
    if (signal.aborted) return;
    const { status, reason, message } = toHttpError(error);
    if (status === 500) user.log.warn({ err: error, topic: name }, 'a topic failed');
    write(status === 503 ? { type: 'stale', message } : { type: 'refused', problem: { reason, message } });
    // The page reconnects, which repeats the topic or leads to the sign-in.
    if (status === 503 || status === 401) stop.abort();
  }
}

function parseTopic(text: string): Topic {
  const [type = '', group = '', plural = '', namespace = '', name = '', ...rest] = text.split('/');
  if (
    !Object.hasOwn(SOURCES, type) ||
    rest.length > 0 !== (type === 'job-log') ||
    (name === '') !== NAMELESS_TYPES.has(type)
  )
    throw new HttpError(404, 'NotFound', `${JSON.stringify(text)} is not a topic. Correct the address.`);
  return {
    type: type as TopicType,
    group,
    plural,
    namespace: namespace === '' ? undefined : namespace,
    name,
    step: rest.join('/') || undefined,
  };
}

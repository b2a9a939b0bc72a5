/** Accesses this process's threads through the in-process Node.js inspector, without opening a debugger port. */
import { Session } from 'node:inspector';

/** A thread that accepts inspector protocol commands. */
export interface InspectedThread {
  /** `main`, or `thread-<number>`. */
  name: string;
  post<T = unknown>(method: string, params?: object): Promise<T>;
}

/** How long to wait for worker threads to attach, in milliseconds. */
const ATTACH_MS = 500;

interface InspectorResponse {
  id?: number;
  result?: unknown;
  error?: { message: string };
}

/**
 * Runs `work` with this process's threads. The worker runs workflow code in separate threads.
 *
 * @param work must finish everything that it started in the threads before it returns
 */
export async function withThreads<T>(work: (threads: InspectedThread[]) => Promise<T>): Promise<T> {
  const session = new Session();
  session.connect();
  const post = <R>(method: string, params: object = {}): Promise<R> =>
    new Promise((resolve, reject) => {
      session.post(method, params, (error, result) => {
        if (error === null) resolve(result as R);
        else reject(new Error(`${method}: ${error.message}`));
      });
    });
  try {
    const others = await otherThreads(session, post);
    return await work([{ name: 'main', post }, ...others]);
  } finally {
    session.disconnect();
  }
}

async function otherThreads(
  session: Session,
  post: <R>(method: string, params?: object) => Promise<R>,
): Promise<InspectedThread[]> {
  const waiting = new Map<string, (response: InspectorResponse) => void>();
  const threads: InspectedThread[] = [];
  let sent = 0;
  session.on('NodeWorker.receivedMessageFromWorker', ({ params: { sessionId, message } }) => {
    const response = JSON.parse(message) as InspectorResponse;
    waiting.get(`${sessionId}/${response.id ?? ''}`)?.(response);
  });
  session.on('NodeWorker.attachedToWorker', ({ params: { sessionId, workerInfo } }) => {
    threads.push({
      name: `thread-${workerInfo.workerId}`,
      post: <R>(method: string, params: object = {}) =>
        new Promise<R>((resolve, reject) => {
          sent += 1;
          const id = sent;
          const key = `${sessionId}/${id}`;
          waiting.set(key, ({ result, error }) => {
            waiting.delete(key);
            if (error === undefined) resolve(result as R);
            else reject(new Error(`${method}: ${error.message}`));
          });
          const message = JSON.stringify({ id, method, params });
          post('NodeWorker.sendMessageToWorker', { sessionId, message }).catch(reject);
        }),
    });
  });
  await post('NodeWorker.enable', { waitForDebuggerOnStart: false });
  await new Promise((resolve) => setTimeout(resolve, ATTACH_MS));
  return threads;
}

/** Determines which boundary a Temporal call crosses, and tracks which task belongs to which scenario. */
import { gunzipSync } from 'node:zlib';
import proto from '@temporalio/proto';
import type { temporal } from '@temporalio/proto';
import { findScenarioId } from './boundaries.js';
import type { Boundary, BoundarySide } from './boundaries.js';

const api = proto.temporal.api.workflowservice.v1;

export interface TemporalBoundaryEvent {
  boundary: Boundary;
  side: BoundarySide;
  scenario: string;
  description: string;
}

/** Classifies the calls of one client. */
export interface TemporalReader {
  /** Called with the request before it is forwarded. */
  before(method: string, request: Buffer): TemporalBoundaryEvent | undefined;
  /** Called with a successful response before it is returned to the client. */
  after(method: string, request: Buffer, response: Buffer): TemporalBoundaryEvent[];
}

interface KnownTask {
  scenario: string;
  activity: string;
}

const MAX_KNOWN_TASKS = 5000;

export function createTemporalReader(role: 'bridge' | 'worker'): TemporalReader {
  const tasks = new Map<string, KnownTask>();

  function trackTask(token: Uint8Array, workflowId: string, activity: string): string | undefined {
    const scenario = findScenarioId(workflowId);
    if (scenario === undefined) return undefined;
    tasks.set(keyOf(token), { scenario, activity });
    if (tasks.size > MAX_KNOWN_TASKS) tasks.delete(tasks.keys().next().value ?? '');
    return scenario;
  }

  function started(
    task: temporal.api.workflowservice.v1.IPollActivityTaskQueueResponse,
  ): TemporalBoundaryEvent[] {
    if (task.taskToken === undefined || task.taskToken === null || task.taskToken.length === 0) return [];
    const workflowId = task.workflowExecution?.workflowId ?? '';
    const activity = task.activityType?.name ?? '';
    const scenario = trackTask(task.taskToken, workflowId, activity);
    if (scenario === undefined || role === 'bridge') return [];
    return [
      { boundary: 'activity-start', side: 'before', scenario, description: `${activity} of ${workflowId}` },
    ];
  }

  function completed(method: string, request: Buffer, side: BoundarySide): TemporalBoundaryEvent | undefined {
    switch (method) {
      case 'RespondWorkflowTaskCompleted': {
        if (role === 'bridge') return undefined;
        const { taskToken } = api.RespondWorkflowTaskCompletedRequest.decode(request);
        const task = tasks.get(keyOf(taskToken));
        return task && { boundary: 'workflow-task', side, scenario: task.scenario, description: method };
      }
      case 'RespondActivityTaskCompleted': {
        const { taskToken } = api.RespondActivityTaskCompletedRequest.decode(request);
        const task = tasks.get(keyOf(taskToken));
        const boundary = role === 'bridge' ? 'mirror-step' : 'activity-completion';
        return (
          task && { boundary, side, scenario: task.scenario, description: `${method} of ${task.activity}` }
        );
      }
      case 'StartWorkflowExecution': {
        const { workflowId } = api.StartWorkflowExecutionRequest.decode(request);
        const scenario = findScenarioId(workflowId);
        return scenario === undefined
          ? undefined
          : { boundary: 'start', side, scenario, description: workflowId };
      }
      case 'SignalWorkflowExecution': {
        const { workflowExecution, signalName } = api.SignalWorkflowExecutionRequest.decode(request);
        const scenario = findScenarioId(workflowExecution?.workflowId ?? '');
        return scenario === undefined || signalName !== 'cancel'
          ? undefined
          : { boundary: 'cancel', side, scenario, description: `signal ${signalName}` };
      }
      default:
        return undefined;
    }
  }

  return {
    before: (method, request) => completed(method, request, 'before'),
    after(method, request, response) {
      const own = completed(method, request, 'after');
      const events = own === undefined ? [] : [own];
      switch (method) {
        case 'PollActivityTaskQueue':
          return started(api.PollActivityTaskQueueResponse.decode(response));
        case 'PollWorkflowTaskQueue': {
          const task = api.PollWorkflowTaskQueueResponse.decode(response);
          if (task.taskToken.length > 0) {
            trackTask(task.taskToken, task.workflowExecution?.workflowId ?? '', '');
          }
          return events;
        }
        case 'RespondWorkflowTaskCompleted': {
          const answer = api.RespondWorkflowTaskCompletedResponse.decode(response);
          const next = answer.workflowTask;
          if (next?.taskToken) trackTask(next.taskToken, next.workflowExecution?.workflowId ?? '', '');
          return [...events, ...answer.activityTasks.flatMap(started)];
        }
        default:
          return events;
      }
    },
  };
}

/** The first message of a gRPC body. */
export function readGrpcMessage(body: Buffer, encoding: string | undefined): Buffer {
  if (body.length < 5) return Buffer.alloc(0);
  const message = body.subarray(5, 5 + body.readUInt32BE(1));
  return body[0] === 1 && encoding === 'gzip' ? gunzipSync(message) : message;
}

const keyOf = (token: Uint8Array): string => Buffer.from(token).toString('base64');

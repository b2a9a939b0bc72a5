/** Warnings about the body of an HTTP action (S8.11). */
import { warning } from '../../core/schemas/fields.js';
import { mistake, type Problem } from '../../core/problem.js';
import { findPlaceholders } from '../template/placeholders.js';
import { checkJsonBody, isJsonBody } from '../template/render-body.js';
import { parseTemplate } from '../template/render-scope.js';

interface Request {
  body?: string | undefined;
  escape?: 'XML' | 'None' | undefined;
  headers?: Record<string, string> | undefined;
  headersFrom?: readonly { name: string }[] | undefined;
}

const isContentType = (name: string): boolean => name.toLowerCase() === 'content-type';

export function warnAboutBody(
  { body, escape, headers = {}, headersFrom = [] }: Request,
  path: string,
  secrets?: object,
): Problem[] {
  if (body === undefined || body === '' || escape === 'XML') return [];
  const { problems } = findPlaceholders(body);
  if (problems.length > 0 || headersFrom.some(({ name }) => isContentType(name))) return [];
  const contentType = Object.entries(headers).find(([name]) => isContentType(name))?.[1];
  if (contentType === undefined && isJsonBody(parseTemplate(body, { secrets, runPhase: null }))) {
    const message =
      'is JSON, but the request has no Content-Type, which many servers require; add the header Content-Type: application/json';
    return [warning(`${path}.body`, 'NoContentType', message)];
  }
  const notJson = checkJsonBody(parseTemplate(body, { secrets, runPhase: null }), contentType);
  return notJson === undefined ? [] : [mistake(`${path}.body`, 'InvalidBody', notJson)];
}

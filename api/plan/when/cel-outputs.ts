/** Makes the outputs of earlier actions available to CEL. */
import { toCel } from '../../core/expressions/cel.js';
import { describeTruncatedBody, hasTruncatedBody } from '../snapshot/body-excerpt.js';
import type { OutputViews } from '../snapshot/run.js';

/** An expression has read a response body of which only a part is known. */
export class TruncatedBodyError extends Error {}

/** A truncated body throws when it is read, so a condition that is decided without it still has a result. */
export function toCelOutputs(outputs: OutputViews): unknown {
  const convert = (name: string, view: OutputViews[string]): unknown => {
    if (!hasTruncatedBody(view)) return toCel(view);
    const httpResponse = {
      // The CEL library reads a map's first value to find its type, so the body must not come first.
      truncated: true,
      statusCode: toCel(view.httpResponse?.statusCode),
      get body(): never {
        throw new TruncatedBodyError(describeTruncatedBody(name));
      },
    };
    return { ...(toCel(view) as object), httpResponse };
  };
  return Object.fromEntries(Object.entries(outputs).map(([name, view]) => [name, convert(name, view)]));
}

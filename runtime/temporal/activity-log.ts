import type { ActivityInterceptorsFactory } from '@temporalio/worker';

/**
 * Adds Drover's log fields to the lines that the Temporal SDK logs about an activity, such as a failed attempt.
 *
 * @param getLogFields derives the fields from the activity's input
 */
export const createActivityLogInterceptor =
  (getLogFields: (input: unknown) => Record<string, string>): ActivityInterceptorsFactory =>
  () => {
    let input: unknown;
    return {
      inbound: {
        execute(given, next) {
          [input] = given.args;
          return next(given);
        },
      },
      outbound: {
        getLogAttributes: (attributes, next) => next({ ...attributes, ...getLogFields(input) }),
      },
    };
  };

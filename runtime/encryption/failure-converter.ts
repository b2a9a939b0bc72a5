/** Loaded by path, both by the components and by the workflow bundle of an encrypted installation. */
import { DefaultFailureConverter } from '@temporalio/common';

/** Moves failure messages and stack traces into a payload, which is then encrypted like any other. */
export const failureConverter = new DefaultFailureConverter({ encodeCommonAttributes: true });

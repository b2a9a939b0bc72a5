/** The workflow that makes the Secrets of a run outlast its execution, and its activity (S5.68). Part of the plan contract. */

export const KEEP_RECORDS_WORKFLOW_TYPE = 'drKeepRecords';

/** Input of `drKeepRecords`. */
export interface KeepRecordsInput {
  /** The only workflow that may use this input. */
  workflowId: string;
  /** RFC 3339. After this time, the bridge no longer waits for the result. */
  notAfter: string;
  cluster: string;
  namespace: string;
  /** The UID in the label of the Secrets. */
  origin: string;
  /** The UID of the execution that is about to be deleted. */
  owner: string;
  /** The execution that becomes a further owner. */
  copy: { name: string; uid: string };
  /** The bridge's seal over the other fields. */
  seal?: string;
}

export interface KeepRecordsActivities {
  /** @returns the worker's seal over {@link sealedKeptRecords} */
  keepRecords: (input: KeepRecordsInput) => Promise<string>;
}

export const sealedKeepRecordsInput = ({ seal: _, ...input }: KeepRecordsInput): unknown => ({ input });

export const sealedKeptRecords = (workflowId: string): unknown => ({ kept: workflowId });

/** A cause and, if a user must act, a fix. Both are complete sentences that hold wherever the reason occurs. */
export type ReasonEntry = readonly [cause: string, fix?: string];

/** Reasons that the reference lists under one heading. */
export interface ReasonGroup {
  title: string;
  /** Where these reasons appear. */
  intro: string;
  reasons: Readonly<Record<string, ReasonEntry>>;
}

export type ReasonOf<Group> = Group extends { reasons: infer Entries } ? keyof Entries : never;

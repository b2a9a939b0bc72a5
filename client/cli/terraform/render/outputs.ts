import type { WithheldOutput } from '../../../../api/terraform/plans/facts.js';

/** Why the value of an output is not shown. */
export const WITHHELD_REASONS: Readonly<Record<WithheldOutput['reason'] | 'NotChecked', string>> = {
  Sensitive: 'it is sensitive',
  ContainsSecret: 'it contains the value of a secret variable',
  NotChecked: "no run has compared it with the workspace's secrets yet; plan the workspace",
  TooLarge: 'it is too large for status',
};

export const formatWithheldOutput = ({
  name,
  reason,
}: {
  name: string;
  reason: keyof typeof WITHHELD_REASONS;
}): string => `${name} = (withheld: ${WITHHELD_REASONS[reason]})`;

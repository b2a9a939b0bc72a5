import type { WithheldOutput } from '../../../../api/terraform/plans/facts.js';

/** Why the value of an output is not shown. */
export const WITHHELD_REASONS: Readonly<Record<WithheldOutput['reason'], string>> = {
  Sensitive: 'it is sensitive',
  ContainsSecret: 'it contains the value of a secret variable',
  TooLarge: 'it is too large for status',
};

export const formatWithheldOutput = ({ name, reason }: WithheldOutput): string =>
  `${name} = (withheld: ${WITHHELD_REASONS[reason]})`;

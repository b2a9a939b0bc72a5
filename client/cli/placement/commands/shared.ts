import { Option } from 'commander';

export const untilOption = (): Option =>
  new Option(
    '--until <state>',
    'state of a placement to wait for: Available (running on the target; default for a failover) or Completed (the peer is also ready)',
  ).choices(['Available', 'Completed']);

/** Where each application is and how far it has moved, which printer columns cannot show (P28.9). */
import { primaryClusterOf } from '../../../../api/placement/control.js';
import { findDeparture } from '../../../../api/placement/departure.js';
import { DRPC } from '../../../../api/placement/names.js';
import type { DRPlacementControl } from '../../../../api/placement/types.js';
import type { MoveRow, TopicMessage } from '../../protocol.js';
import { followCollection, toCollection } from '../cluster/follow.js';
import { HttpError } from '../http.js';
import { toRowMessage, type TopicRequest } from './source.js';

const toRow = (control: DRPlacementControl): [string, MoveRow] => [
  control.metadata.uid ?? '',
  { cluster: primaryClusterOf(control), departure: findDeparture(control) },
];

export async function* streamMoves({ user, location, signal }: TopicRequest): AsyncGenerator<TopicMessage> {
  if (location.kind.kind !== DRPC.kind)
    throw new HttpError(404, 'NotFound', `Only a ${DRPC.kind} has moves. Correct the address.`);
  const collection = toCollection(location.collection, toRow);
  for await (const change of followCollection(user.api, collection, signal)) yield toRowMessage(change);
}

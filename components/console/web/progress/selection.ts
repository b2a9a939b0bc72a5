import { useQueryValue } from '../ui/query.js';

/** The selected step is part of the address. Selecting it again clears the selection. */
export function useSelectedStep(): [id: string | undefined, select: (id: string | undefined) => void] {
  const [id, setId] = useQueryValue('step');
  return [id || undefined, (wanted = '') => setId(wanted === id ? '' : wanted)];
}

import { useState } from 'preact/compat';
import { hunts as text } from '../../i18n/console';
import { useQuery } from '../data';
import { readHunts, titleWithRun } from '../data/hunt';
import { SearchBox, Select } from '../ui';

const CHOICES = 50;

interface Props {
  label: string;
  /** The label of the option that selects no hunt. */
  none: string;
  /** The id of a hunt that is not offered. */
  except?: string;
  compact?: boolean;
  required?: boolean;
  value: string;
  onChange: (hunt: string) => void;
}

/** Offers the newest hunts, and a search if there are more. Titles repeat among owners, so each comes with its id. */
export function HuntSelect({ none, except, ...select }: Props) {
  const [search, setSearch] = useState('');
  const read = () => readHunts({ search: search.trim() }, CHOICES);
  const hunts = useQuery(search.trim(), read, { keep: true, interval: 60_000 }).data ?? [];
  const options = hunts
    .filter(({ id }) => id !== except)
    .map((hunt) => ({ value: hunt.id, label: `${titleWithRun(hunt)} (${hunt.id})` }));

  // The chosen hunt stays an option when a search no longer finds it.
  const { value } = select;
  if (value && !hunts.some(({ id }) => id === value)) options.unshift({ value, label: value });
  return (
    <>
      {(search || hunts.length >= CHOICES) && <SearchBox label={text.search} value={search} onChange={setSearch} />}
      <Select {...select} options={[{ value: '', label: none }, ...options]} />
    </>
  );
}

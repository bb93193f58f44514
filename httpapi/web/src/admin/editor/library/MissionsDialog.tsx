import { Dices } from 'lucide-preact';
import { useState } from 'preact/compat';
import { editor as editorText } from '../../../i18n/console';
import { Button } from '../../../ui/Button';
import { Segmented } from '../../../ui/Segmented';
import { FormDialog } from '../../ui';
import { asText, type JsonObject } from '../json';
import { shuffled } from '../puzzles/random';
import { Checklist } from './Checklist';
import { clueOf, MISSIONS, taskIn, type Mission, type Occasion } from './missions';

const words = editorText.library;

const OCCASIONS = Object.keys(MISSIONS) as Occasion[];
const SUGGESTED = 10;

interface Props {
  /** The hunt's languages. */
  languages: string[];
  /** The tasks that the hunt has. Their missions are not offered again. */
  present: string[];
  onAdd: (clues: JsonObject[], occasions: Occasion[]) => void;
  onClose: () => void;
}

export default function MissionsDialog({ languages, present, onAdd, onClose }: Props) {
  const missionsOf = (of: Occasion): Mission[] => MISSIONS[of];
  const isPresent = ({ task }: Mission) => Object.values(task).some((text) => present.includes(text));
  const [occasion, setOccasion] = useState(() => OCCASIONS.find((of) => missionsOf(of).some(isPresent)) ?? 'wedding');
  const [chosen, setChosen] = useState<Mission[]>([]);
  const offered = missionsOf(occasion).filter((mission) => !isPresent(mission));

  function suggest() {
    const suggested = shuffled(offered, (limit) => Math.floor(Math.random() * limit)).slice(0, SUGGESTED);
    setChosen([...chosen.filter((mission) => !offered.includes(mission)), ...suggested]);
  }

  function add() {
    const easiestFirst = [...chosen].sort((a, b) => a.points - b.points);
    const clues = easiestFirst.map((mission) => clueOf(mission, languages));
    const occasions = OCCASIONS.filter((of) => chosen.some((mission) => missionsOf(of).includes(mission)));
    onAdd(clues, occasions);
  }

  const items = offered.map((value) => ({ value, label: asText(taskIn(value, languages)), points: value.points }));
  return (
    <FormDialog
      wide
      title={words.missions}
      action={words.add({ n: chosen.length })}
      disabled={chosen.length === 0}
      onSubmit={add}
      onClose={onClose}
    >
      <div className="library-occasions">
        <Segmented
          label={words.occasion}
          options={OCCASIONS.map((value) => ({ value, label: words.occasions[value] }))}
          value={occasion}
          onChange={setOccasion}
        />
      </div>
      <Checklist items={items} chosen={chosen} onChange={setChosen}>
        <Button icon={Dices} onClick={suggest}>
          {words.suggest({ n: Math.min(SUGGESTED, offered.length) })}
        </Button>
      </Checklist>
    </FormDialog>
  );
}

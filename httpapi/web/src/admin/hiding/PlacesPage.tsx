/** Makes a hunt in two steps: the organizer chooses hiding places, and then reviews the trail. */

import { ArrowDown, ArrowUp, Check } from 'lucide-preact';
import { useMemo, useRef, useState } from 'preact/compat';
import pictures from 'virtual:place-pictures';
import { editor as editorText } from '../../i18n/console';
import { Button, IconButton } from '../../ui/Button';
import { Alert } from '../../ui/Callout';
import { Field } from '../../ui/Field';
import { Form } from '../../ui/Form';
import { Markdown } from '../../ui/Markdown';
import { Progress } from '../../ui/Progress';
import { Link, navigate, Redirect } from '../../ui/router';
import { asApiError, useAction, useStaff } from '../data';
import '../editor/editor.css';
import { Choice, newHuntId } from '../editor/Scratch';
import { createHunt } from '../editor/server';
import { forgetFormDrafts, useFormDraft } from '../editor/storage';
import { uploadMedia } from '../editor/upload';
import { useRoute } from '../route';
import { Page, Select, TextArea } from '../ui';
import { Credit, Drawing } from './Drawing';
import { OwnRiddles } from './OwnRiddles';
import { areas, PLACES, placesIn, type Place } from './places';
import { kindsFor, placesOf, puzzleOf, stopAt, stopsFor, texts, togglePlace, writeHunt } from './trail';
import type { Age, Stop } from './trail';

const words = editorText.hiding;

/** All that the organizer has entered in both steps. */
interface Plan {
  age: Age;
  trail: Stop[];
  title: string;
  teams: string;
}

export default function PlacesPage() {
  return useRoute().rest[1] === 'riddles' ? <OwnRiddles /> : <Places />;
}

function Places() {
  const first: Plan = { age: 'readers', trail: [], title: words.defaultTitle, teams: words.team };
  const [plan, setPlan] = useFormDraft('plan', first);
  const change = (changed: Partial<Plan>) => setPlan((latest) => ({ ...latest, ...changed }));
  const { age, trail } = plan;
  const chosen = placesOf(trail);

  // The second step has its own address for the browser's Back, but the same path, under which the draft is stored.
  if (useRoute().query.has('trail')) {
    return trail.length > 0 ? <Review plan={plan} onChange={change} /> : <Redirect to="new/party" />;
  }

  const chooseAge = (to: Age) => change({ age: to, trail: stopsFor(chosen, to) });
  const toggle = (place: Place) => change({ trail: togglePlace(trail, place, age) });
  return (
    <Page
      title={editorText.create.occasions.party.title}
      actions={
        <Link className="button secondary" to="new/party/riddles">
          {words.own.title}
        </Link>
      }
      subtitle={words.guide}
      back={{ to: 'new', label: editorText.create.title }}
    >
      <div className="hiding-age">
        <Choice {...words.age} value={age} onChange={chooseAge} />
      </div>
      {areas.map((area) => (
        <fieldset key={area} className="editor-radios">
          <legend>{words.areas[area]}</legend>
          <div className="hiding-places">
            {placesIn(area).map((place) => (
              <button key={place} type="button" aria-pressed={chosen.includes(place)} onClick={() => toggle(place)}>
                <Drawing svg={pictures[place]} />
                {texts[place].name}
                {chosen.includes(place) && <Check />}
              </button>
            ))}
          </div>
        </fieldset>
      ))}
      <Credit />
      <div className="hiding-bar card row">
        <p className="grow" role="status">
          {words.chosen({ n: chosen.length })}
        </p>
        <Button variant="primary" disabled={chosen.length === 0} onClick={() => navigate('new/party?trail')}>
          {words.write}
        </Button>
      </div>
    </Page>
  );
}

function Review({ plan, onChange }: { plan: Plan; onChange: (changed: Partial<Plan>) => void }) {
  const { trail, title, teams } = plan;
  const [progress, setProgress] = useState(0);
  const isCreator = useStaff().role === 'creator';
  const { busy, error, run } = useAction();

  // A document has random ids. After a failure the same document is sent again, so that there is only one hunt.
  const attempt = useRef<ReturnType<typeof writeHunt> & { inputs: string; id: string }>(undefined);
  async function create() {
    const inputs = JSON.stringify([trail, title]);
    if (attempt.current?.inputs !== inputs) {
      attempt.current = { ...writeHunt(trail, title), inputs, id: newHuntId(title, isCreator) };
    }

    const { document, files, id } = attempt.current;
    const { data } = await createHunt({ id, ...document }, teams.trim() || words.team).catch((cause) => {
      if (!asApiError(cause).transient) attempt.current = undefined;
      throw cause;
    });

    const hunt = data!.id; // the server adds a suffix to the id of a creator's hunt
    for (const [i, svg] of files.entries()) {
      await uploadMedia(hunt, new Blob([svg]), (sent) => setProgress((i + sent) / files.length));
    }
    forgetFormDrafts(location.pathname);
    navigate(`h/${hunt}/hide`);
  }

  return (
    <Page title={words.trail} subtitle={words.trailGuide} back={{ to: 'new/party', label: words.toPlaces }}>
      <Form onSubmit={() => run(create)}>
        <div className="editor-names">
          <Field required label={editorText.create.name} value={title} onChange={(title) => onChange({ title })} />
          <TextArea
            rows={2}
            label={editorText.create.teams}
            hint={editorText.create.teamsHelp}
            value={teams}
            onChange={(teams) => onChange({ teams })}
          />
        </div>
        <ol className="plain stack">
          {trail.map((_, index) => (
            <StopCard key={index} index={index} trail={trail} onChange={(trail) => onChange({ trail })} />
          ))}
        </ol>
        <div className="hiding-bar card stack tight">
          <Alert>{error}</Alert>
          {busy && <Progress value={progress} max={1} />}
          <Button type="submit" variant="primary" busy={busy}>
            {editorText.create.submitList}
          </Button>
        </div>
      </Form>
    </Page>
  );
}

const kindNames = { ...editorText.puzzles.kinds, ...words.kinds };
const placeOptions = PLACES.map((value) => ({ value, label: texts[value].name })).sort((a, b) =>
  a.label.localeCompare(b.label),
);

interface StopProps {
  index: number;
  trail: Stop[];
  onChange: (trail: Stop[]) => void;
}

function StopCard({ index, trail, onChange }: StopProps) {
  const stop = trail[index]!;
  const n = index + 1;
  const isLast = n === trail.length;
  const kinds = useMemo(() => kindsFor(stop.place), [stop.place]);

  const replace = (to: Stop) => onChange(trail.map((each) => (each === stop ? to : each)));
  const exchange = (other: Stop) =>
    onChange(trail.map((each) => (each === stop ? other : each === other ? stop : each)));
  function choosePlace(place: Place) {
    const other = trail.find((each) => each.place === place);
    if (other) exchange(other);
    else replace(stopAt(place, stop.kind));
  }

  return (
    <li className="card hiding-stop">
      <div className="stack tight">
        <div className="row">
          <h2 className="grow">{isLast ? words.lastClue({ n }) : words.clue({ n })}</h2>
          <IconButton
            variant="quiet"
            icon={ArrowUp}
            label={words.earlier({ n })}
            disabled={index === 0}
            onClick={() => exchange(trail[index - 1]!)}
          />
          <IconButton
            variant="quiet"
            icon={ArrowDown}
            label={words.later({ n })}
            disabled={isLast}
            onClick={() => exchange(trail[index + 1]!)}
          />
        </div>
        <div className="hiding-swap">
          <Select
            compact
            label={words.placeOf({ n })}
            options={placeOptions}
            value={stop.place}
            onChange={choosePlace}
          />
          <Select
            compact
            label={words.kindOf({ n })}
            options={kinds.map((value) => ({ value, label: kindNames[value] }))}
            value={stop.kind}
            onChange={(kind) => replace({ ...stop, kind })}
          />
        </div>
        <p className="muted small">{texts[stop.place].spot}</p>
      </div>
      <div className="hiding-preview stack tight">
        <Preview stop={stop} />
      </div>
    </li>
  );
}

function Preview({ stop }: { stop: Stop }) {
  const puzzle = useMemo(() => puzzleOf(stop), [stop]);
  const { riddle, hint } = texts[stop.place];
  if (stop.kind === 'picture') return <Drawing svg={pictures[stop.place]} />;
  return (
    <>
      {puzzle ? <Markdown text={puzzle.instruction} /> : <p className="hiding-riddle">{riddle}</p>}
      {puzzle && <Drawing className="hiding-puzzle" svg={puzzle.svg} />}
      <p className="muted small">{words.hint({ text: puzzle?.hint ?? hint })}</p>
    </>
  );
}

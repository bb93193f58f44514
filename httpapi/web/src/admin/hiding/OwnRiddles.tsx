import { editor as editorText } from '../../i18n/console';
import { Scratch } from '../editor/Scratch';
import { addTeams } from '../editor/server';
import { Page } from '../ui';
import { asParty } from './party';

const words = editorText.hiding;

async function addTeam(hunt: string, clues: number) {
  await addTeams(hunt, words.team);
  return clues > 0 ? 'hide' : 'build';
}

/** Makes a party from the organizer's riddles. The answer to each riddle is the place where a slip is hidden. */
export function OwnRiddles() {
  return (
    <Page title={words.own.title} back={{ to: 'new/party', label: words.toPlaces }}>
      <Scratch
        occasion="party"
        making="riddles"
        kind="code"
        texts={words.own.list}
        settings={asParty}
        onCreated={addTeam}
      />
    </Page>
  );
}

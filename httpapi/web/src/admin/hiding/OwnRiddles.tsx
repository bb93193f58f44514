import { editor as editorText } from '../../i18n/console';
import { Scratch } from '../editor/Scratch';
import { Page } from '../ui';
import { asParty } from './party';

const words = editorText.hiding;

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
        asksTeams
        onlyTeam={words.team}
        onCreated={async (_, clues) => (clues > 0 ? 'hide' : 'build')}
      />
    </Page>
  );
}

import { editor as editorText } from '../../i18n/console';
import { useQuery } from '../data';
import { mapItems } from '../editor/items';
import { asList, asObject, equal, type JsonObject } from '../editor/json';
import { withOffline } from '../editor/offline';
import { Scratch } from '../editor/Scratch';
import { validate } from '../editor/server';
import { Page } from '../ui';
import { addressWarningOf, NeedsPublicAddress } from '../ui/AddressWarning';

const words = editorText.create;

function asWalk(document: JsonObject): JsonObject {
  // The importer gives each check-in a code too. Only the mode "all" judges a check-in without a signal.
  const withoutCodes = mapItems(document, 'clues', withoutSpareCode);
  return withOffline({ ...withoutCodes, occasion: 'walk' }, 'all');
}

function withoutSpareCode(clue: JsonObject): JsonObject {
  const answers = asList(clue.answers);
  if (!answers.some((answer) => asObject(answer).kind === 'geo')) return clue;
  return { ...clue, answers: answers.filter((answer) => !equal(answer, { kind: 'code' })) };
}

export default function NewWalk() {
  // Only the server knows which address the cards will have.
  const check = useQuery('walk', () => validate({ id: 'walk', occasion: 'walk' })).data;
  const warning = addressWarningOf(check);

  return (
    <Page title={words.occasions.walk.title} back={{ to: 'new', label: words.title }}>
      {warning && <NeedsPublicAddress warning={warning} />}
      <Scratch asksOrder asksTeams making="walk" settings={asWalk} />
    </Page>
  );
}

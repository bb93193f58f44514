import { editor as editorText } from '../../i18n/console';
import { Callout } from '../../ui/Callout';
import { Link } from '../../ui/router';
import { huntsWithDrafts } from './storage';

/** For an action that uses a hunt as it is stored, while this browser has a draft of it. */
export function UnsavedNotice({ hunt }: { hunt: string }) {
  if (!huntsWithDrafts().includes(hunt)) return null;
  return (
    <Callout tone="warn">
      {editorText.save.leftOut} <Link to={`h/${hunt}/build`}>{editorText.save.open}</Link>
    </Callout>
  );
}

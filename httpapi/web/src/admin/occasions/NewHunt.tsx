/** The page "New hunt". Each occasion has a form of its own. */

import { Camera, Ellipsis, Footprints, GraduationCap, PartyPopper } from 'lucide-preact';
import { lazy } from 'preact/compat';
import { editor as editorText } from '../../i18n/console';
import { navigate } from '../../ui/router';
import { useStaff } from '../data';
import { SourceCard } from '../editor/SourceCard';
import { QuotaNotice } from '../hunts/QuotaNotice';
import { useRoute } from '../route';
import { Page } from '../ui';

const words = editorText.create;

const FORMS = [
  { name: 'party', icon: PartyPopper, Form: lazy(() => import('../hiding/PlacesPage')) },
  { name: 'lesson', icon: GraduationCap, Form: lazy(() => import('./NewLesson')) },
  { name: 'photos', icon: Camera, Form: lazy(() => import('./NewPhotoHunt')) },
  { name: 'walk', icon: Footprints, Form: lazy(() => import('./NewWalk')) },
  { name: 'more', icon: Ellipsis, Form: lazy(() => import('../editor/NewPage')) },
] as const;

export default function NewHunt() {
  const { role } = useStaff();
  const { rest } = useRoute();
  const chosen = FORMS.find(({ name }) => name === rest[0]);
  if (chosen) return <chosen.Form />;

  return (
    <Page title={words.title} back={{ to: '', label: words.back }}>
      {role === 'creator' && <QuotaNotice />}
      <div className="editor-sources">
        {FORMS.map(({ name, icon }) => (
          <SourceCard key={name} icon={icon} {...words.occasions[name]} onClick={() => navigate(`new/${name}`)} />
        ))}
      </div>
    </Page>
  );
}

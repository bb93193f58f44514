import { createRoot } from 'preact/compat/client';
import '../ui/base.css';
import '../ui/reload';
import '../ui/surfaces.css';
import { applyLanguage } from '../i18n';
import { BigScreen } from './BigScreen';
import { events } from './data';
import { displayTokenIn, followLink } from './session';

applyLanguage();
addEventListener('hashchange', () => displayTokenIn(location.hash) && location.reload());
void followLink().then(() => {
  events.follow('board');
  createRoot(document.getElementById('root')!).render(<BigScreen />);
});

import { createRoot } from 'preact/compat/client';
import '../ui/base.css';
import '../ui/reload';
import '../ui/surfaces.css';
import { pageStream } from '../data/live';
import { applyLanguage } from '../i18n';
import { BigScreen } from './BigScreen';
import { displayTokenIn, followLink } from './session';

applyLanguage();
addEventListener('hashchange', () => displayTokenIn(location.hash) && location.reload());
void followLink().then(() => {
  pageStream().follow('board');
  createRoot(document.getElementById('root')!).render(<BigScreen />);
});

import { createRoot } from 'preact/compat/client';
import '../ui/base.css';
import '../ui/reload';
import '../ui/surfaces.css';
import { BigScreen } from './BigScreen';
import { events } from './data';
import { displayTokenIn, followLink } from './session';

addEventListener('hashchange', () => displayTokenIn(location.hash) && location.reload());
void followLink().then(() => {
  events.follow('board');
  createRoot(document.getElementById('root')!).render(<BigScreen />);
});

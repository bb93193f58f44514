import '../ui/base.css';
import '../ui/reload';
import './firstRequests';
import { createRoot } from 'preact/compat/client';
import { followLastRun } from '../data/runs';
import { takeLinkLanguage } from '../i18n/choice';
import { guardPresses } from '../ui/presses';
import { startRouter } from '../ui/router';
import { applyTheme } from '../ui/theme';
import { guardUnsaved } from '../ui/unsaved';
import { App } from './App';
import { huntPath } from './data';
import { takeLinkCode } from './openedLinks';

takeLinkLanguage();
applyTheme();
if (!followLastRun()) {
  guardPresses();
  guardUnsaved();
  takeLinkCode();
  addEventListener('popstate', takeLinkCode);
  startRouter(huntPath());
  createRoot(document.getElementById('root')!).render(<App />);
}

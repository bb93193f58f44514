import '../ui/base.css';
import '../ui/reload';
import { createRoot } from 'preact/compat/client';
import { prefix } from '../data/page';
import { guardPresses } from '../ui/presses';
import { startRouter } from '../ui/router';
import { applyTheme } from '../ui/theme';
import { guardUnsaved } from '../ui/unsaved';
import { startSession } from './data/session';
import { App } from './frame/App';

applyTheme();
guardPresses();
guardUnsaved();
startSession();
startRouter(`${prefix}/admin`);
createRoot(document.getElementById('root')!).render(<App />);

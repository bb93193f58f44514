import '../ui/base.css';
import { createRoot } from 'preact/compat/client';
import { applyLanguage } from '../i18n';
import { startSession } from './data/session';
import { App } from './frame/App';
import { applyTheme } from './frame/theme';
import { startRouter } from './router';

applyLanguage();
applyTheme();
startSession();
startRouter();
createRoot(document.getElementById('root')!).render(<App />);

import '../ui/base.css';
import '../ui/reload';
import { createRoot } from 'preact/compat/client';
import { huntPath } from '../data';
import { applyLanguage } from '../i18n';
import { startRouter } from '../ui/router';
import { App } from './App';
import { takeLinkCode } from './openedLinks';
import { applyTheme } from './theme';

applyLanguage();
applyTheme();
takeLinkCode();
addEventListener('popstate', takeLinkCode);
startRouter(huntPath());
createRoot(document.getElementById('root')!).render(<App />);

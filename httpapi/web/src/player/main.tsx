import '../ui/base.css';
import { createRoot } from 'preact/compat/client';
import { applyLanguage } from '../i18n';
import { App } from './App';
import { startRouter } from './router';
import { applyTheme } from './theme';

applyLanguage();
applyTheme();
startRouter();
createRoot(document.getElementById('root')!).render(<App />);

#!/usr/bin/python3
"""A WebKitGTK browser for WebKitWebDriver, because MiniBrowser cannot be as narrow as a phone.

usage: webkit.py PROFILE WIDTH HEIGHT
"""
import sys

import gi

gi.require_version('Gtk', '3.0')
gi.require_version('WebKit2', '4.1')
from gi.repository import Gtk, WebKit2

profile, width, height = sys.argv[1:]
data = WebKit2.WebsiteDataManager(base_data_directory=profile + '/data', base_cache_directory=profile + '/cache')
data.set_network_proxy_settings(WebKit2.NetworkProxyMode.NO_PROXY, None)
data.get_cookie_manager().set_persistent_storage(profile + '/cookies', WebKit2.CookiePersistentStorage.SQLITE)
context = WebKit2.WebContext(website_data_manager=data)
context.set_automation_allowed(True)
view = WebKit2.WebView(web_context=context, is_controlled_by_automation=True)
window = Gtk.Window(default_width=int(width), default_height=int(height), decorated=False)
window.add(view)
window.show_all()


def start_session(_, session):
    info = WebKit2.ApplicationInfo()
    info.set_name('cairn')
    info.set_version(1, 0, 0)
    session.set_application_info(info)
    session.connect('create-web-view', lambda _: view)


context.connect('automation-started', start_session)
view.load_uri('about:blank')
Gtk.main()

/// The configuration files of the web servers in generated Dockerfiles.
enum ServerSettings {
    /// PHP answers a fatal error with status 500 only if it hides the error and has sent no output yet.
    ///
    /// `php.ini-production` is not used: it leaves `$_ENV` empty, and shows code behind `<?` as text.
    static let php = """
        display_errors = Off
        display_startup_errors = Off
        log_errors = On
        error_reporting = E_ALL & ~E_DEPRECATED
        zend.exception_ignore_args = On
        zend.assertions = -1
        output_buffering = 65536
        register_argc_argv = Off
        expose_php = Off
        """

    /// - Parameter hasFrontController: whether Apache serves a folder whose `index.php` answers the paths without a file. Otherwise it
    ///   serves the whole project, in which files such as `.env` are not meant for visitors.
    static func apache(hasFrontController: Bool) -> String {
        """
        SetEnvIf X-Forwarded-Proto ^https$ HTTPS=on
        \(hasFrontController ? "FallbackResource /index.php" : #"RedirectMatch 404 /\.(?!well-known/)"#)
        """
    }

    /// Serves `/app`. A path without a file gets `200.html` if that exists, unless a script or an image is asked for. A folder counts
    /// only with an `index.html`. `/.none` never exists, because the build removes hidden files.
    static let nginx = #"""
        daemon off;
        pid /tmp/nginx.pid;
        error_log stderr;
        events { worker_connections 4096; }
        http {
            include /etc/nginx/mime.types;
            types { text/javascript mjs; application/manifest+json webmanifest; }
            default_type application/octet-stream;
            access_log off; log_not_found off; server_tokens off; absolute_redirect off; sendfile on;
            gzip on; gzip_vary on; gzip_proxied any; gzip_min_length 256;
            gzip_types text/css text/javascript text/plain text/xml application/javascript application/json application/wasm image/svg+xml;
            map "$http_accept $uri" $fallback { ~text/html /200.html; ~\.\w+$ /.none; default /200.html; }
            server {
                include /tmp/listen.conf;
                root /app;
                add_header Cache-Control no-cache always;
                error_page 404 /404.html;
                location / {
                    set $folder /.none;
                    if (-f $request_filename/index.html) { set $folder $uri; }
                    try_files $uri $uri.html $folder/ $fallback =404;
                }
                location = /404.html {}
            }
        }
        """#

    /// nginx reads no variables in its configuration.
    static let nginxCommand =
        #"{ echo "listen $PORT;"; [ ! -e /proc/net/if_inet6 ] || echo "listen [::]:$PORT;"; } >/tmp/listen.conf; "#
        + "exec nginx -c /etc/nginx/site.conf"

    /// Writes the configuration of BusyBox's `httpd`.
    static let busyBoxSetup =
        #"{ printf '%s\n' .mjs:text/javascript .wasm:application/wasm .json:application/json .pdf:application/pdf; "#
        + "for page in 200.html 404.html; do if [ -f $page ]; then echo E404:/app/$page; break; fi; done; } >/etc/httpd.conf"
}

import APIClient
import Platform

/// The extensions that a PHP project needs beyond those of the official image, and the commands that install them there.
///
/// Source: docker-library/php, the Dockerfile of the Apache variant.
struct PHPExtensions {
    private static let limit = 50
    private static let builtIn = Set(
        """
        core ctype curl date dom fileinfo filter hash iconv json libxml mbstring mysqlnd openssl pcre pdo pdo_sqlite phar posix \
        random readline reflection session simplexml sodium spl sqlite3 standard tokenizer xml xmlreader xmlwriter zlib
        """.words.map(String.init))
    /// The extensions in PHP's own sources. All others come from PECL.
    private static let bundled = Set(
        """
        bcmath bz2 calendar dba exif ffi ftp gd gettext gmp intl ldap mysqli opcache pcntl pdo_mysql pdo_pgsql pgsql shmop soap \
        sockets sysvmsg sysvsem sysvshm tidy xsl zip
        """.words.map(String.init))
    /// The Debian packages that an extension is compiled with.
    private static let libraries = [
        "amqp": "librabbitmq-dev", "bz2": "libbz2-dev", "ffi": "libffi-dev",
        "gd": "libfreetype6-dev libjpeg-dev libpng-dev libwebp-dev", "gmp": "libgmp-dev",
        "imagick": "libmagickwand-dev",
        "intl": "libicu-dev", "ldap": "libldap2-dev", "memcached": "libmemcached-dev libssl-dev zlib1g-dev",
        "mongodb": "libssl-dev", "pdo_pgsql": "libpq-dev", "pgsql": "libpq-dev", "soap": "libxml2-dev",
        "tidy": "libtidy-dev", "xsl": "libxslt1-dev", "yaml": "libyaml-dev", "zip": "libzip-dev",
    ]

    /// The database drivers come first, so that projects share their cached steps.
    let names: [String]

    init(_ project: ProjectTree) {
        let packages = project.json("composer.lock")?["packages"]?.array ?? []
        let keys = { (value: JSONValue?) -> [String] in
            if case .object(let members) = value { members.keys.map { $0.lowercased() } } else { [] }
        }
        // A polyfill provides an extension in PHP code.
        let required = Set(packages.flatMap { keys($0["require"]) })
            .union(keys(project.json("composer.json")?["require"]))
            .subtracting(packages.flatMap { keys($0["provide"]) })
        // Few projects declare their driver, because a variable chooses the database.
        let hasDatabaseLayer = !required.isDisjoint(with: ["laravel/framework", "doctrine/dbal", "doctrine/orm"])
        let drivers = ["mysqli", "pdo_mysql"] + (hasDatabaseLayer ? ["pdo_pgsql"] : [])
        let declared = required.compactMap { $0.after(bytes: "ext-zend-") ?? $0.after(bytes: "ext-") }.map(String.init)
        names =
            drivers
            + Set(declared).subtracting(Self.builtIn).subtracting(drivers).filter(\.isShellWord).sorted().prefix(
                Self.limit)
    }

    /// One command for each extension. It does nothing if the base image has the extension.
    var commands: [String] {
        names.map { name in
            let steps = [
                Self.libraries[name].map { "apt-get update && apt-get install -y --no-install-recommends \($0)" },
                name == "gd" ? "docker-php-ext-configure gd --with-freetype --with-jpeg --with-webp >/dev/null" : nil,
                Self.bundled.contains(name)
                    ? #"docker-php-ext-install -j"$(nproc)" \#(name) >/dev/null"#
                    : "yes '' | pecl install \(name) && docker-php-ext-enable \(name)",
            ]
            return "php -m | grep -qiw \(name) || { \(steps.compactMap(\.self).joined(separator: " && ")); }"
        }
    }
}

/// A kind of project for which Martlet writes a Dockerfile. They are tried in this order: projects in other languages often have a
/// `package.json` too.
package enum Language: String, CaseIterable, Sendable {
    case php, go, ruby, python, node
    case files = "static"

    /// The files by which a project is known.
    package var marks: [String] {
        switch self {
        case .php: ["composer.json", "index.php", "public/index.php"]
        case .go: ["go.mod"]
        case .ruby: ["Gemfile"]
        case .python: ["requirements.txt", "pyproject.toml", "Pipfile", "main.py", "app.py"]
        case .node: ["package.json"]
        case .files: ["public/index.html", "index.html"]
        }
    }

    package var defaultImage: String {
        switch self {
        case .php: "php:8.4-apache"
        case .go: "golang:1.25"
        case .ruby: "ruby:3.4"
        case .python: "python:3.13"
        case .node: "node:24"
        case .files: "busybox:stable"
        }
    }

    /// A health check that any answer of the server passes; nil if an open port is enough. Python's servers open their port before they
    /// load the program.
    var healthCheck: [String]? {
        guard self == .python else { return nil }
        let request =
            "c = http.client.HTTPConnection('127.0.0.1', int(os.environ['PORT'])); c.request('HEAD', '/'); c.getresponse()"
        return ["CMD", "python3", "-c", "import http.client, os; " + request]
    }

    /// The Dockerfile for a project. Its server listens on `$PORT`.
    ///
    /// - Parameter has: whether the project has a file.
    /// - Returns: the text, and whether it has a command of its own.
    func dockerfile(from image: String, has: (String) -> Bool) -> (text: String, hasCommand: Bool) {
        let command = command(has)
        let lines = ["FROM \(image)", "WORKDIR /app"] + steps(has) + (command.map { ["CMD \($0)"] } ?? [])
        return (lines.joined(separator: "\n") + "\n", command != nil)
    }

    /// Dependencies are installed before the other files are copied, so that a changed line leaves them in the cache.
    private func steps(_ has: (String) -> Bool) -> [String] {
        let all = "COPY . ."
        func copy(_ names: String...) -> String { "COPY \(names.filter(has).joined(separator: " ")) ./" }
        switch self {
        case .php:
            let install = [
                "COPY --from=composer:2 /usr/bin/composer /usr/local/bin/",
                "RUN apt-get update && apt-get install -y --no-install-recommends unzip && composer install --no-dev --no-interaction",
            ]
            return [all] + (has("composer.json") ? install : []) + [
                "RUN rm -rf /var/www/html && ln -s /app\(has("public/index.php") ? "/public" : "") /var/www/html && a2enmod rewrite"
                    + " && echo 'Listen ${PORT}' >/etc/apache2/ports.conf && chown -R www-data /app"
            ]
        case .go: return [copy("go.mod", "go.sum"), "RUN go mod download", all, "RUN go build -o /usr/local/bin/app ."]
        case .ruby:
            return [
                "ENV BUNDLE_WITHOUT=development:test RACK_ENV=production",
                copy("Gemfile", "Gemfile.lock", ".ruby-version"), "RUN bundle install", all,
            ]
        case .python:
            let unbuffered = "ENV PYTHONUNBUFFERED=1 PIP_NO_CACHE_DIR=1"
            if has("requirements.txt") {
                return [unbuffered, copy("requirements.txt"), "RUN python3 -m pip install -r requirements.txt", all]
            }
            if has("Pipfile") {
                return [
                    unbuffered, copy("Pipfile", "Pipfile.lock"),
                    "RUN python3 -m pip install pipenv && pipenv install --system", all,
                ]
            }
            return [unbuffered, all] + (has("pyproject.toml") ? ["RUN python3 -m pip install ."] : [])
        case .node:
            let install =
                has("pnpm-lock.yaml")
                ? "corepack pnpm install --frozen-lockfile"
                : has("yarn.lock") ? "corepack yarn install" : has("package-lock.json") ? "npm ci" : "npm install"
            return [
                copy("package.json", "package-lock.json", "pnpm-lock.yaml", "yarn.lock", ".npmrc"), "RUN \(install)",
                all,
                "RUN npm run build --if-present", "ENV NODE_ENV=production",
            ]
        case .files:
            // Files such as .env are not meant for visitors.
            return [
                has("public/index.html") ? "COPY public ." : all,
                "RUN find . -name '.?*' ! -name .well-known -prune -exec rm -rf {} +",
            ]
        }
    }

    private func command(_ has: (String) -> Bool) -> String? {
        switch self {
        case .php: #"["apache2-foreground"]"#
        case .go: #"["app"]"#
        case .ruby: has("config.ru") ? #"exec bundle exec rackup --host 0.0.0.0 --port "$PORT""# : nil
        case .python: ["main.py", "app.py"].first(where: has).map { #"["python3", "\#($0)"]"# }
        case .node: #"["npm", "start"]"#
        case .files: #"exec httpd -f -p "$PORT" -h /app"#
        }
    }
}

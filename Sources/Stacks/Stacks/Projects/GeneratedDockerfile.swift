import APIClient
import Model
import Platform

/// The Dockerfile for a project that has none. Its server listens on `$PORT`.
///
/// All files are copied before the installation, because it may read any of them. Cache mounts keep the downloads between builds.
struct GeneratedDockerfile {
    /// The beginnings of the variables that package managers read. Other variables do not make an installation run again.
    private static let installerPrefixes = [
        "PIP_", "PIPENV_", "UV_", "POETRY_", "BUNDLE_", "GOPROXY", "GOPRIVATE", "GONOSUMDB", "GOFLAGS",
        "CGO_",
    ]
    /// The folders into which the usual tools build a site, in the order in which they are tried.
    private static let siteFolders = "dist dist/*/browser dist/* build out _site .output/public public"

    private let project: ProjectTree
    private let baseImages: [String: String]
    /// The variables that no step has got yet, sorted by name.
    private var undeclared: [(name: String, isSecret: Bool)]
    private var secretMounts: [String] = []
    private var lines: [String] = []
    /// Whether the image has a command of its own.
    private(set) var hasCommand = true
    /// Sentences that tell the user what is installed and built, and why.
    private(set) var reasons: [String] = []
    private var hasNode = false

    var text: String { lines.joined(separator: "\n") + "\n" }

    /// - Parameter hasProcesses: whether a Procfile says how the project starts.
    init(
        _ language: Language, for project: ProjectTree, variables: [String: StackSettings.Variable], hasProcesses: Bool,
        baseImages: [String: String]
    ) {
        self.project = project
        self.baseImages = baseImages
        // With NODE_ENV=production, the tools for the build would not be installed.
        undeclared = variables.filter { !["PORT", "NODE_ENV"].contains($0.key) }.map { ($0.key, $0.value.isSecret) }
            .sorted { $0.name < $1.name }
        begin(language)
        switch language {
        case .php: addPHP()
        case .go: addGo()
        case .ruby: addRuby()
        case .python: addPython(collectsStatic: variables["DISABLE_COLLECTSTATIC"] == nil, hasProcesses: hasProcesses)
        case .node: addNode(hasProcesses: hasProcesses)
        case .files: addSite(from: project.has("public/index.html") ? "public" : ".")
        }
        if language != .node { reportSkippedBuilds() }
    }

    private mutating func reportSkippedBuilds() {
        let folders = project.list(".").prefix(200).filter(\.isShellWord).map { $0 + "/" }
        for folder in hasNode ? [] : [""] + folders
        where project.json(folder + "package.json")?["scripts"]?["build"] != nil {
            reasons.append(
                "The build script of \(folder)package.json is not run. Add a Dockerfile if the project needs it")
        }
    }

    // MARK: Instructions

    private func image(of language: Language) -> String {
        baseImages[language.rawValue] ?? language.image(for: project)
    }

    private mutating func begin(_ language: Language) { lines += ["FROM \(image(of: language))", "WORKDIR /app"] }

    /// Gives variables to the steps that follow: plain ones as arguments, and secrets as mounts, which no layer keeps.
    private mutating func declare(where isWanted: (String) -> Bool = { _ in true }) {
        for (name, isSecret) in undeclared where isWanted(name) {
            lines.append(isSecret ? "ARG \(name)_FILE=/run/secrets/\(name)" : "ARG \(name)")
            if isSecret {
                secretMounts.append("--mount=type=secret,id=\(name),env=\(name),target=/run/secrets/\(name)")
            }
        }
        undeclared.removeAll { isWanted($0.name) }
    }

    private mutating func run(_ command: String, caching folders: String...) {
        let mounts = folders.map { "--mount=type=cache,target=\($0)" } + secretMounts
        lines.append((["RUN"] + mounts + [command]).joined(separator: " "))
    }

    private mutating func write(_ text: String, to path: String) { lines += ["COPY <<'END' \(path)", text, "END"] }

    private mutating func copyForInstallation() {
        lines.append("COPY . .")
        declare { name in Self.installerPrefixes.contains { name.hasPrefix(bytes: $0) } }
    }

    private mutating func end(with command: String?) {
        hasCommand = command != nil
        lines += command.map { ["CMD \($0)"] } ?? []
    }

    // MARK: Languages

    private mutating func addPHP() {
        let extensions = PHPExtensions(project)
        reasons.append(
            "PHP gets the extensions \(extensions.names.joined(separator: ", ")). composer.json can require more")
        for command in extensions.commands { run(command) }
        write(ServerSettings.php, to: "${PHP_INI_DIR:-/usr/local/etc/php}/conf.d/00-production.ini")
        if project.has("composer.json") {
            lines.append("COPY --from=composer:2 /usr/bin/composer /usr/local/bin/")
            run("command -v unzip || { apt-get update && apt-get install -y --no-install-recommends unzip; }")
        }
        let isSymfony = project.has("symfony.lock")
        // Symfony's .env chooses the mode for development, whose packages are not installed.
        if isSymfony, !undeclared.contains(where: { $0.name == "APP_ENV" }) { lines.append("ENV APP_ENV=prod") }
        let assets = project.has("artisan") || isSymfony ? addNodeForAssets() : nil
        lines.append("COPY . .")
        if project.has("composer.json") {
            // Composer's scripts start the application. Its plugins run as root only with that variable.
            declare()
            run(
                "COMPOSER_ALLOW_SUPERUSER=1 COMPOSER_CACHE_DIR=/var/cache/composer composer install --no-dev --no-interaction --optimize-autoloader",
                caching: "/var/cache/composer")
        }
        if let assets { build(assets) }
        let root =
            project.has("public/index.php")
            ? "/public" : project.has("web/index.php") && !project.has("index.php") ? "/web" : ""
        run(
            "rm -rf /var/www/html && ln -s /app\(root) /var/www/html && a2enmod rewrite"
                + " && echo 'Listen ${PORT}' >/etc/apache2/ports.conf && chown -R www-data /app")
        write(ServerSettings.apache(hasFrontController: !root.isEmpty), to: "/etc/apache2/conf-enabled/project.conf")
        end(with: #"["apache2-foreground"]"#)
    }

    private mutating func addGo() {
        copyForInstallation()
        let hasMain = project.list(".").filter { $0.hasSuffix(".go") }.prefix(50).contains {
            project.value(of: "package", in: $0) == "main"
        }
        let programs =
            hasMain ? [] : project.list("cmd").filter { $0.isShellWord && !project.list("cmd/\($0)").isEmpty }
        run(
            "GOMODCACHE=/var/cache/go/modules GOCACHE=/var/cache/go/build go build -o "
                + (programs.isEmpty ? "/usr/local/bin/app ." : "/usr/local/bin/ ./cmd/..."), caching: "/var/cache/go")
        // Procfiles name the program as `go install` does.
        if programs.isEmpty,
            let name = project.value(of: "module", in: "go.mod")?.split(byte: "/").last.map(String.init),
            name.isShellWord, name != "app"
        {
            run("command -v \(name) || ln -s app /usr/local/bin/\(name)")
        }
        let server =
            programs.count <= 1
            ? programs.first ?? "app" : ["server", "web", "api", "app"].first(where: programs.contains)
        end(with: server.map { #"["\#($0)"]"# })
    }

    private mutating func addRuby() {
        lines.append("ENV BUNDLE_WITHOUT=development:test RACK_ENV=production")
        let isRails = project.has("bin/rails") && project.has("config/application.rb")
        if isRails { lines.append("ENV RAILS_ENV=production RAILS_LOG_TO_STDOUT=1 RAILS_SERVE_STATIC_FILES=1") }
        let hasBundler = project.mentions(
            ["vite_ruby", "shakapacker", "webpacker", "cssbundling-rails"], in: "Gemfile.lock")
        let assets = isRails ? addNodeForAssets(isNeeded: hasBundler) : nil
        copyForInstallation()
        // The cache also has the compiled extensions.
        run("BUNDLE_GLOBAL_GEM_CACHE=true bundle install", caching: "/root/.bundle/cache")
        guard isRails else {
            return end(with: project.has("config.ru") ? #"exec bundle exec rackup --host 0.0.0.0 --port "$PORT""# : nil)
        }
        if let assets { install(assets) }
        if hasBundler
            || project.mentions(["propshaft", "sprockets"], in: "Gemfile.lock") && !project.list("app/assets").isEmpty
        {
            declare()
            run(#"SECRET_KEY_BASE="${SECRET_KEY_BASE:-unused}" bundle exec ruby bin/rails assets:precompile"#)
        } else if let assets {
            run("\(assets.manager) run build")
        }
        end(with: #"exec bundle exec ruby bin/rails server --binding 0.0.0.0 --port "$PORT""#)
    }

    private mutating func addPython(collectsStatic: Bool, hasProcesses: Bool) {
        lines.append("ENV PYTHONUNBUFFERED=1")
        let assets = addNodeForAssets()
        installPythonPackages()
        if let assets { build(assets) }
        let script = ["main.py", "app.py"].first(where: project.has).map { #"["python3", "\#($0)"]"# }
        let settings = project.text("manage.py").cut(bytes: "DJANGO_SETTINGS_MODULE").after.flatMap {
            String($0.dropFirst()).firstQuoted
        }
        guard let package = settings.map({ String($0.cut(byte: ".").before) }) else { return end(with: script) }
        let needsServer = !hasProcesses && script == nil && package.isShellWord && project.has("\(package)/wsgi.py")
        if needsServer {
            run("python3 -c 'import gunicorn' 2>/dev/null || python3 -m pip install gunicorn", caching: "/root/.cache")
        }
        if collectsStatic {
            declare()
            run("if grep -rqs --include='*.py' '^ *STATIC_ROOT' .; then python3 manage.py collectstatic --noinput; fi")
        }
        end(with: needsServer ? #"exec python3 -m gunicorn --bind "0.0.0.0:$PORT" \#(package).wsgi"# : script)
    }

    private mutating func installPythonPackages() {
        let pip = "python3 -m pip install"
        let manifest = ["requirements.txt", "Pipfile", "uv.lock", "poetry.lock", "pyproject.toml"].first(
            where: project.has)
        if let manifest { reasons.append("Python's packages come from \(manifest)") }
        copyForInstallation()
        if let tool = ["uv.lock": "uv", "poetry.lock": "poetry"][manifest ?? ""] {
            // The tool's own packages must not meet those of the project.
            run(
                "python3 -m venv /opt/tools && /opt/tools/bin/pip install \(tool) && python3 -m venv /opt/venv",
                caching: "/root/.cache")
            lines.append(
                "ENV VIRTUAL_ENV=/opt/venv UV_PROJECT_ENVIRONMENT=/opt/venv PATH=/opt/venv/bin:$PATH:/opt/tools/bin")
        }
        // The pyproject.toml of an application often describes no package that could be installed.
        let notInstalled = "echo 'The project itself is not installed. Its files are in /app'"
        // Without a plain list of dependencies, the failure of pip stands.
        let dependencies =
            #"import sys, tomllib; p = tomllib.load(open('pyproject.toml', 'rb')); "#
            + #"sys.exit(1) if 'dependencies' in p.get('project', {}).get('dynamic', []) or 'project' not in p and 'build-system' in p "#
            + #"else print(*p.get('project', {}).get('dependencies', []), sep='\n')"#
        switch manifest {
        case "requirements.txt": run("\(pip) -r requirements.txt", caching: "/root/.cache")
        case "Pipfile": run("\(pip) pipenv && pipenv install --system", caching: "/root/.cache")
        case "uv.lock": run("uv sync --frozen --no-dev --inexact --link-mode copy", caching: "/root/.cache")
        case "poetry.lock":
            run(
                "poetry install --only main --no-root && { poetry install --only-root || \(notInstalled); }",
                caching: "/root/.cache")
        case "pyproject.toml":
            run(
                #"\#(pip) . || { python3 -c "\#(dependencies)" >/tmp/needs && \#(pip) -r /tmp/needs && \#(notInstalled); }"#,
                caching: "/root/.cache")
        default: break
        }
    }

    /// Installs the packages of `package.json`. The project's files are there.
    private mutating func install(_ package: NodePackage) {
        // A postinstall script may build the project.
        declare()
        let frozen = package.lockFile == nil ? "" : " --frozen-lockfile"
        switch package.manager {
        case .bun: run("bun install\(frozen)", caching: "/root/.bun/install/cache")
        case .pnpm: run("pnpm install\(frozen) --store-dir /var/cache/pnpm", caching: "/var/cache/pnpm")
        case .yarn where package.usesModernYarn:
            // Plug'n'Play reads the packages from the cache at run time, so the image needs a cache of its own.
            lines.append("ENV YARN_ENABLE_GLOBAL_CACHE=false")
            run("yarn install", caching: "/root/.yarn/berry/cache")
        case .yarn: run("yarn install", caching: "/usr/local/share/.cache/yarn")
        case .npm: run(project.has("package-lock.json") ? "npm ci" : "npm install", caching: "/root/.npm")
        }
        lines.append("ENV PATH=/app/node_modules/.bin:$PATH")
    }

    /// Installs the packages of `package.json`, and runs its build script if it has one.
    private mutating func build(_ package: NodePackage) {
        install(package)
        if package.hasBuild { run("\(package.manager) run build") }
    }

    private mutating func addManager(of package: NodePackage) {
        reasons.append(package.reason)
        if let version = package.bunVersion {
            let variant = image(of: .node).cut(bytes: "alpine").after == nil ? "" : "-alpine"
            lines.append("COPY --from=oven/bun:\(version)\(variant) /usr/local/bin/bun /usr/local/bin/")
            run("ln -sf bun /usr/local/bin/bunx")
        }
        guard [.pnpm, .yarn].contains(package.manager) else { return }
        // Images since Node.js 25 have no Corepack.
        run(
            "{ command -v corepack || npm install --global --force corepack; } && corepack enable"
                + (package.pnpmVersion.map { " && corepack prepare pnpm@\($0) --activate" } ?? ""))
    }

    /// Adds Node.js to the image of another language, if the project has a build script for its assets.
    ///
    /// - Parameter isNeeded: whether the framework runs Node.js itself, without such a script.
    private mutating func addNodeForAssets(isNeeded: Bool = false) -> NodePackage? {
        let package = NodePackage(project)
        guard package.hasBuild || isNeeded && project.has("package.json") else { return nil }
        hasNode = true
        reasons.append(
            "Node.js builds the assets, because \(package.hasBuild ? "package.json has a build script" : "a gem needs it")"
        )
        lines.append("COPY --from=\(image(of: .node)) /usr/local /usr/local")
        // These are links into /opt, which is not copied. Corepack fails at a dangling link.
        run("find /usr/local/bin -name 'yarn*' -type l ! -exec test -e {} ';' -delete")
        addManager(of: package)
        return package
    }

    private mutating func addNode(hasProcesses: Bool) {
        let package = NodePackage(project)
        guard hasProcesses || package.server != nil || package.hasBuild else {
            reasons.append(
                "Its files are served as they are, because package.json has no start script and no build script")
            lines = []
            begin(.files)
            return addSite(from: project.has("public/index.html") ? "public" : ".")
        }
        addManager(of: package)
        lines.append("COPY . .")
        build(package)
        guard !hasProcesses, package.server == nil else {
            lines.append("ENV NODE_ENV=production")
            return end(with: package.server)
        }
        reasons.append(
            "The result of its build is served as files, because package.json starts no server for production")
        secretMounts = []
        run(
            #"for folder in \#(Self.siteFolders); do if [ -f "$folder/index.html" ]; then exec cp -RL "$folder" /site; fi; done; "#
                + "echo 'The build has made no index.html. Add a start script to package.json, or a Procfile'; exit 1")
        begin(.files)
        addSite(from: "--from=0 /site", hasOwnRouter: true)
    }

    /// - Parameter hasOwnRouter: whether the page of a path that has no file is `index.html`, unless there is a `404.html`.
    private mutating func addSite(from source: String, hasOwnRouter: Bool = false) {
        lines.append("COPY \(source) .")
        // Files such as .env are not meant for visitors.
        var steps = ["find . -name '.?*' ! -name .well-known -prune -exec rm -rf {} +"]
        // nginx does not read files as root.
        steps.append("find . ! -perm -004 -exec chmod a+rX {} +")
        if hasOwnRouter { steps.append("{ [ -e 404.html ] || [ -e 200.html ] || ln -s index.html 200.html; }") }
        // A configured image may have BusyBox in place of nginx.
        let isConfigured = baseImages[Language.files.rawValue] != nil
        run((steps + (isConfigured ? [ServerSettings.busyBoxSetup] : [])).joined(separator: " && "))
        write(ServerSettings.nginx, to: "/etc/nginx/site.conf")
        let busyBox = #"command -v nginx >/dev/null || exec httpd -f -p "$PORT" -h /app; "#
        end(with: (isConfigured ? busyBox : "") + ServerSettings.nginxCommand)
    }
}

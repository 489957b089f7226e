import Dockerfile
import Model
import Platform
import TestSupport
import Testing

@testable import Stacks

/// `Tests/Long/languages` builds these Dockerfiles with the real package managers.
@Suite struct GeneratedDockerfileTests: PushedFiles {
    private func lines(_ files: [String: String], variables: [String: StackSettings.Variable] = [:]) throws -> [String]
    {
        try #require(try project(files, variables: variables).written).dockerfile.split(byte: "\n").map(String.init)
    }

    @Test(
        arguments: [
            (["go.mod": "module a\n\ngo 1.26.1\n"], "golang:1.26"), (["go.mod": "go 1.19"], "golang:1.25"),
            (["go.mod": "go 1.24\ntoolchain go1.27.0"], "golang:1.27"), (["go.mod": "go 1.26rc1"], "golang:1.26"),
            (["package.json": "{}", ".nvmrc": "\u{FEFF}v20.11.0\r\n"], "node:20.11.0"),
            (["package.json": "{}", ".nvmrc": "lts/Iron"], "node:iron"),
            (["package.json": "{}", ".nvmrc": "lts/*"], "node:lts"),
            (["package.json": "{}", ".nvmrc": "node; rm -rf /"], "node:24"),
            (["package.json": #"{"engines": {"node": ">=18"}}"#], "node:24"),
            (["package.json": #"{"engines": {"node": "^18.17 || 20.x"}}"#], "node:20"),
            (["package.json": #"{"engines": {"node": ">= 16.0.0 <23"}}"#], "node:22"),
            (["package.json": #"{"engines": {"node": "18 - 21"}}"#], "node:21"),
            (["package.json": #"{"engines": {"node": ">=26"}}"#], "node:26"),
            (["app.py": "", ".python-version": "# pinned\n3.11\n"], "python:3.11"),
            (["app.py": "", "runtime.txt": "python-3.12.4"], "python:3.12.4"),
            (["app.py": "", "pyproject.toml": "[project]\nrequires-python = \">=3.9,<3.13\""], "python:3.12"),
            (["app.py": "", "pyproject.toml": "[tool.poetry.dependencies]\npython = '~3.11'"], "python:3.11"),
            (["app.py": "", "pyproject.toml": "requires-python='~=3.10'"], "python:3.13"),
            (["config.ru": "", "Gemfile": "ruby file: '.ruby-version'", ".ruby-version": "ruby-3.3.6"], "ruby:3.3.6"),
            (["config.ru": "", "Gemfile": "ruby \"3.2.2\""], "ruby:3.2.2"),
            (["config.ru": "", "Gemfile": "ruby '~> 3.1.0'"], "ruby:3.1"),
            (["composer.json": #"{"require": {"php": "^7.4"}}"#], "php:7.4-apache"),
            (["composer.json": #"{"require": {"php": "~8.1"}}"#], "php:8.4-apache"),
            (["composer.json": #"{"require": {"php": "8.2.*"}}"#], "php:8.2-apache"),
        ] as [([String: String], String)])
    func baseImageHasTheVersionOfTheProject(files: [String: String], image: String) throws {
        #expect(try lines(files).first == "FROM \(image)")
    }

    @Test(
        arguments: [
            (["app.py": "", "requirements.txt": "-r base.txt"], "pip install -r requirements.txt"),
            (["app.py": "", "pyproject.toml": "", "uv.lock": ""], "uv sync --frozen"),
            (["app.py": "", "pyproject.toml": "", "poetry.lock": ""], "poetry install --only main"),
            (["package.json": "{}", "pnpm-lock.yaml": ""], "pnpm install --frozen-lockfile"),
            (["package.json": "{}", "yarn.lock": "", ".yarnrc.yml": ""], "yarn install"),
            (["config.ru": "", "Gemfile": ""], "bundle install"),
            (["go.mod": "", "cmd/server/main.go": "", "cmd/tool/main.go": ""], "./cmd/..."),
        ] as [([String: String], String)])
    func installationHasAllFilesAndACache(files: [String: String], command: String) throws {
        let step = try lines(files).drop { $0 != "COPY . ." }.first { $0.contains(command) }
        #expect(step?.hasPrefix("RUN --mount=type=cache,") == true)
    }

    @Test(
        arguments: [
            (#""build": "vite build""#, true), (#""build": "a", "start": "react-scripts start""#, true),
            (#""build": "next build", "start": "next start""#, false),
            (#""build": "a", "start": "vite-node server.ts""#, false),
        ])
    func nodeProjectWithoutAServerIsServedAsFiles(scripts: String, isSite: Bool) throws {
        #expect(
            try lines(["package.json": #"{"scripts": {\#(scripts)}}"#]).contains("FROM nginx:stable-alpine-slim")
                == isSite)
    }

    @Test(
        arguments: [
            (
                ["package.json": #"{"scripts": {"build": "a", "start": "npm run dev", "dev": "vite"}}"#],
                "FROM nginx:stable-alpine-slim"
            ),
            (["package.json": "{}", "index.html": ""], "FROM nginx:stable-alpine-slim"),
            (["package.json": #"{"scripts": {"build": "nuxt build"}}"#], #"CMD ["node", ".output/server/index.mjs"]"#),
            (["package.json": #"{"main": "dist/a.js", "scripts": {"build": "tsc"}}"#], #"CMD ["node", "."]"#),
            (["package.json": #"{"packageManager": "yarn@4.5.0"}"#, "yarn.lock": ""], #"CMD ["yarn", "start"]"#),
            (["package.json": "{}", "pnpm-lock.yaml": "lockfileVersion: '6.0'"], "pnpm@8"),
            (["go.mod": "module example.com/shop", "main.go": "package main"], "/usr/local/bin/shop"),
            (
                ["composer.json": "{}", "artisan": "", "package.json": #"{"scripts": {"build": "vite build"}}"#],
                "npm run build"
            ),
            (["composer.json": "{}", "web/index.php": ""], "ln -s /app/web"),
            (["public/index.php": ""], "FallbackResource /index.php"), (["index.php": ""], "display_errors = Off"),
            (["app.py": "", "package.json": #"{"scripts": {"build": "a"}}"#], "RUN npm run build"),
            (["package.json": "{}", "Procfile": "web: next start"], "ENV PATH=/app/node_modules/.bin:$PATH"),
            (["package.json": "{}", "Procfile": "web: bun a.ts"], "--from=oven/bun:1 "),
            (["package.json": #"{"packageManager": "bun@1.2.3"}"#], "--from=oven/bun:1.2.3 "),
        ] as [([String: String], String)])
    func usualLayoutIsRecognised(files: [String: String], text: String) throws {
        #expect(try lines(files).contains { $0.contains(text) })
    }

    @Test(
        arguments: [
            ("5.4", [:], 7), ("'6.0'", [:], 8), ("'9.0'", [:], 9),
            ("'9.0'", ["pnpm-workspace.yaml": "packages:\n- a"], 9),
            ("'9.0'", ["pnpm-workspace.yaml": "onlyBuiltDependencies: [a]"], 10),
            ("'9.0'", ["package.json": #"{"engines": {"pnpm": ">=11"}}"#], 11),
            ("'9.0'", ["package.json": #"{"packageManager": "pnpm@9.1.0"}"#], nil), ("'50.0'", [:], nil),
        ] as [(String, [String: String], Int?)])
    func lockFileDecidesTheVersionOfPnpm(format: String, more: [String: String], version: Int?) throws {
        let files = more.merging(["package.json": "{}", "pnpm-lock.yaml": "lockfileVersion: \(format)"]) { own, _ in own
        }
        let named = try lines(files).compactMap { $0.cut(bytes: "pnpm@").after?.words.first }
        #expect(named.first.flatMap { Int($0) } == version)
    }

    @Test(
        arguments: [
            (
                ["package.json": "{}", "pyproject.toml": "[tool.ruff]"],
                "Detected node, because the project has package.json"
            ),
            (
                ["package.json": "{}", "pyproject.toml": "[project]\ndependencies = []"],
                "pyproject.toml does not count"
            ),
            (
                ["package.json": "{}", "pyproject.toml": "dependencies = [\n'a']", "Procfile": "web: a"],
                "Detected python"
            ),
            (["package.json": "{}", "pyproject.toml": "[tool.ruff]", "app.py": ""], "Detected python"),
            (["package.json": "{}", "bun.lock": ""], "bun installs the packages, because the project has bun.lock"),
            (
                ["app.py": "", "ui/package.json": #"{"scripts": {"build": "a"}}"#],
                "The build script of ui/package.json is not run"
            ),
            (["Dockerfile": "FROM a"], "Detected a Dockerfile"),
            (["compose.yml": "services: {a: {image: a}}"], "Detected a Compose project, because it has compose.yml"),
        ] as [([String: String], String)])
    func pushSaysWhatItHasDetected(files: [String: String], reason: String) throws {
        #expect(try project(files).reasons.contains { $0.hasPrefix(reason) })
    }

    @Test func phpGetsTheExtensionsOfItsPackagesButNotOfThoseForDevelopment() throws {
        let lock = """
            {"packages": [{"require": {"ext-intl": "*", "ext-mcrypt": "*"}}, {"provide": {"ext-mcrypt": "*"}}],
             "packages-dev": [{"require": {"ext-xdebug": "*"}}]}
            """
        let manifest = #"{"require": {"laravel/framework": "*", "ext-Redis": "*", "ext-json": "*", "ext-a; b": "*"}}"#
        let steps = try lines(["composer.json": manifest, "composer.lock": lock]).compactMap {
            $0.after(bytes: "RUN php -m | grep -qiw ")
        }
        try #require(
            steps.map { String($0.cut(byte: " ").before) } == ["mysqli", "pdo_mysql", "pdo_pgsql", "intl", "redis"])
        #expect(steps[3].contains("libicu-dev") && steps[4].contains("pecl install redis"))
    }

    @Test func composerGetsTheVariablesOfTheStack() throws {
        let all = try lines(
            ["composer.json": "{}", "symfony.lock": ""], variables: ["APP_ENV": .init("test", isSecret: false)])
        #expect(all.drop { $0 != "ARG APP_ENV" }.contains { $0.contains("composer install") })
        #expect(!all.contains("ENV APP_ENV=prod"))
    }

    @Test func djangoGetsItsStaticFilesAndAServerAndOnlyThenTheVariables() throws {
        let files = [
            "requirements.txt": "", "shop/wsgi.py": "",
            "manage.py": "os.environ.setdefault('DJANGO_SETTINGS_MODULE', 'shop.settings.live')",
        ]
        let all = try lines(files, variables: ["MODE": .init("a", isSecret: false), "KEY": .init("b", isSecret: true)])
        let late = all.drop { !$0.hasPrefix("ARG") }
        #expect(
            late.count == 4 && late.last == #"CMD exec python3 -m gunicorn --bind "0.0.0.0:$PORT" shop.wsgi"#
                && !all.contains("ARG KEY"))
        #expect(late.contains { $0.contains("type=secret,id=KEY,env=KEY") && $0.contains("collectstatic") })
    }

    @Test func damagedRangesGiveAVersionOrNone() async throws {
        try await Mutator(
            [Array(">=3.9.1, <3.13 || ^18.2 | ~> 3.1 != 3.12.* 1 - 2".utf8)], spice: [[46], [57, 57, 57, 57]], seed: 55
        ).feed {
            bytes, _ in
            let version = VersionRange(String(decoding: bytes, as: UTF8.self)).choose(near: [3, 13])
            #expect(version?.count ?? 2 == 2)
            // A range of which nothing was read allows the usual version.
            return version != nil && version != [3, 13]
        }
    }

    @Test func railsWithoutAnAssetPipelineRunsItsBuildScript() throws {
        let files = [
            "Gemfile": "", "bin/rails": "", "config/application.rb": "",
            "package.json": #"{"scripts": {"build": "esbuild"}}"#,
        ]
        #expect(try project(files).written?.dockerfile.contains("RUN npm run build") == true)
    }

    @Test func secretMountWithoutAnIDIsNamedByItsTarget() throws {
        let outline = try Dockerfile(Array("FROM a\nRUN --mount=type=secret,target=/run/TOKEN true\n".utf8))
        #expect(outline.secretIDs == ["TOKEN"])
    }
}

import Testing

@testable import clusterctl

/// Commands that users of other programs guess.
@Suite struct CommandHintsTests {
    private static let working: [(String, String)] = [
        ("app ls", "stack ls"), ("app list", "stack ls"), ("app rm wiki", "stack rm"),
        ("app uninstall wiki", "stack rm"), ("app logs -f", "stack logs"), ("app upgrade wiki", "app upgrade"),
        ("service restart web", "service restart"), ("service exec web sh", "exec"),
        ("stack exec -T shop db psql -l", "stack exec"), ("stack up -d -f a.yaml", "stack deploy"),
        ("stack plan --file a.yaml", "stack plan"), ("stack down -v", "stack rm"),
        ("service deploy db --image db -v data:/data --env-file .env", "service deploy"),
        ("service update web -e A=1 -p 80:80", "service update"), ("stack run --rm shop web sh", "stack run"),
        ("pull nginx", "image pull"),
        ("tag a b", "image tag"), ("container exec -it web sh", "exec"), ("image build .", "build"),
        ("system info", "info"), ("node cordon host1", "node pause"),
        ("up -d --build", "deploy"), ("deploy -p shop -f a.yaml", "deploy"), ("logs -f", "logs"),
        ("logs -a shop", "logs"), ("logs web db", "logs"), ("restart", "restart"), ("rollback v3", "rollback"),
        ("exec -T web psql", "exec"), ("exec web", "exec"), ("env", "env"), ("open", "open"),
        ("releases", "stack releases"), ("scale web=3", "service scale"),
    ]

    private static let hinted: [(String, String)] = [
        // Compose
        ("up --force-recreate", "restart"), ("down", "stack stop"), ("down", "stack rm"), ("compose up", "deploy"),
        ("compose -f a/b.yaml -p shop logs web", "stack logs"), ("compose exec web sh", "stack exec"),
        ("compose pull", "stack upgrade"), ("compose build", "stack deploy --build"), ("compose top", "top"),
        ("compose cp a b", "cp"), ("stack pull", "stack upgrade"), ("stack scale web=2", "service scale"),
        ("pull", "stack upgrade"),
        ("build", "stack deploy --build"), ("stack up --dry-run", "stack plan"),
        ("stack up -p shop", "stack deploy [STACK]"),
        // Docker
        ("docker ps", "container ls"), ("docker compose up", "deploy"),
        ("inspect web", "container inspect"), ("search nginx", "image search"),
        ("service create nginx", "service deploy"), ("service stop web", "service scale SERVICE=0"),
        ("swarm init", "init"), ("swarm join", "join"), ("swarm leave", "leave"), ("swarm unlock", "unlock"),
        ("swarm ca", "manager ca"), ("node ps", "task ls --node"), ("network connect a b", "service update"),
        ("buildx build .", "build"), ("image inspect a", "image history"),
        ("service deploy --name web", "service deploy NAME"),
        // kubectl
        ("get pods", "task ls"), ("get -A deploy", "service ls"), ("get nodes", "node ls"), ("get ingress", "route ls"),
        ("nodes", "node ls"), ("describe pod/web", "task inspect"), ("delete deployment web", "service rm"),
        ("delete pod web", "container rm"), ("create secret generic", "secret create"),
        ("create deployment web", "service deploy"), ("apply -f a.yaml", "deploy"),
        ("scale deployment/web --replicas=3", "service scale"), ("rollout undo", "rollback"),
        ("rollout restart", "restart"), ("set image", "service update"), ("drain host1", "node drain"),
        ("rollout undo", "service rollback"), ("rollout restart", "service restart"),
        ("uncordon host1", "node activate"), ("config use-context a", "context use"),
        // Heroku
        ("apps", "stack ls"), ("apps:create", "stack deploy"), ("apps:destroy", "stack rm"),
        ("config:set A=1", "env set"), ("config:unset A", "env unset"), ("ps:scale web=2", "service scale"),
        ("releases:rollback v3", "rollback"), ("pg:psql", "exec"), ("apps:open", "open"), ("domains", "route ls"),
        ("domains:add a", "service update SERVICE --route-add"), ("addons:create", "app install"),
        ("maintenance:on", "service update SERVICE --route-opt maintenance=true"),
        ("maintenance:off", "service update SERVICE --route-opt-rm maintenance"), ("pg:backups:capture", "backup run"),
        ("pg:backups:restore", "backup restore"), ("auth:login", "user login"),
        // Fly
        ("launch", "deploy"), ("ssh console", "exec"), ("secrets set A=1", "env set --secret"),
        ("machine list", "stack ps"),
        // Kamal
        ("setup", "cluster create"), ("redeploy", "deploy"),
        ("details", "stack ps"), ("app boot", "stack deploy"),
        ("accessory logs db", "stack logs"), ("proxy logs", "route logs"), ("registry login", "login"),
        ("audit", "timeline"), ("prune all", "system prune"), ("remove", "stack rm"), ("secrets", "secret ls"),
    ]

    private static let opposites: [(String, String)] = [
        ("app unistall", "install"), ("stack undeploy", "deploy"), ("service undeploy", "deploy"),
        ("node unpause", "pause"), ("node undrain", "drain"), ("node deactivate", "activate"),
        ("volume attach", "detach"), ("volume unbind", "bind"), ("image untag", "tag"), ("image unload", "load"),
        ("image export", "import"), ("container import", "export"), ("export", "import"),
        ("kv unlock", "lock"), ("catalog unregister", "register"), ("backup remove", "recover"),
        ("disconnect", "reconnect"), ("stack top", "stop"), ("unwatch", "watch"), ("stack deploy --attach", "--detach"),
        ("manager backup --decrypt", "--encrypt"), ("app upgrade --unset", "--set"),
    ]

    /// The command that a line runs, after its arguments are parsed; empty if it prints help.
    private func command(_ line: String) throws -> String {
        let words = line.matches(of: #/(?:'[^']*'|[^ '])+/#).map { String($0.output) }
        guard case .run(let command, let rest) = try CommandTree.resolve(words) else { return "" }
        return try ArgumentParser.parse(rest, for: command.syntax).path.joined(separator: " ")
    }

    private func refusal(_ line: String) -> String {
        let error = #expect(throws: UsageError.self, "\(line)") { try command(line) }
        return error?.message ?? ""
    }

    @Test(arguments: working) func guessWorks(_ line: String, _ ours: String) throws {
        #expect(try command(line) == ours)
    }

    @Test(arguments: hinted) func errorNamesOurCommand(_ line: String, _ ours: String) {
        #expect(refusal(line).drop { $0 != "." }.contains("clusterctl " + ours))
    }

    @Test(arguments: opposites) func oppositeIsNotSuggested(_ line: String, _ opposite: String) {
        let advice = refusal(line).drop { $0 != "." }.split { " '?".contains($0) }
        #expect(!advice.contains(opposite[...]))
    }

    @Test func errorNamesOurOption() {
        #expect(refusal("stack up --remove-orphans").hasSuffix("Did you mean --prune?"))
        #expect(refusal("node ls -o json").hasSuffix("Did you mean --format?"))
        #expect(refusal("node ls --dry-run") == "unknown option --dry-run")
        for option in CommandHints.options.values {
            #expect(CommandTree.optionNames.contains(String(option.dropFirst(2))))
        }
    }

    @Test(arguments: [[""], [":"], ["/", "/"], ["s"], ["compose", "-f"], ["compose", "-f", "a"], ["stack", ":"]])
    func oddWordsAreRefused(_ words: [String]) {
        #expect(throws: UsageError.self) { try CommandTree.resolve(words) }
    }

    @Test func everyHintIsReachedAndParses() throws {
        for (ours, guesses) in CommandHints.table {
            for guess in guesses.split(separator: ", ") {
                // With a space, these commands of Heroku would be ours.
                let typed = String(guess).replacing(#/^(ps|run|releases)\s/#) { "\($0.1):" }
                let named = refusal(typed).drop { $0 != "." }.matches(of: #/'clusterctl ([^'\[]+)/#).map {
                    String($0.1)
                }
                let line = try #require(named.first { $0.hasPrefix(ours) }, "\(guess)")
                #expect(try !command(line).isEmpty, "\(line)")
            }
        }
    }

    @Test func everyAliasLeadsToItsCommand() {
        for (alias, ours) in CommandAliases.commands {
            let path = CommandTree.command(alias.split(separator: " ").map(String.init))?.syntax.path
            #expect(path?.joined(separator: " ") == ours)
        }
        for (noun, verbs) in CommandAliases.optionalNouns {
            for verb in verbs {
                let path = CommandTree.command([verb])?.syntax.path
                #expect(path != nil && path == CommandTree.command([noun, verb])?.syntax.path, "\(noun) \(verb)")
            }
        }
    }

    @Test(arguments: (HelpText.examples + CommandTree.syntaxes.flatMap(\.examples)).map(\.command))
    func everyExampleParses(_ example: String) throws {
        // In quotes, the command is a setting of another program, which adds arguments.
        for call in example.matches(of: #/(?:^|[ (])clusterctl ([^|&<>)]+)/#) {
            #expect(try !command(String(call.1)).isEmpty)
        }
    }

    @Test func overviewBeginsWithExamplesAndDailyCommands() {
        let lines = HelpText.overview(CommandTree.syntaxes).split(separator: "\n")
        #expect(Array(lines.filter { $0.hasSuffix(":") }.prefix(2)) == ["Examples:", "Daily commands:"])
        #expect(lines.allSatisfy { $0.count <= 80 })
        #expect(Set(HelpText.nouns.keys) == Set(CompletionWords(CommandTree.syntaxes).verbs.map(\.noun)))
        for (name, _) in HelpText.daily {
            let syntax = CommandTree.syntaxes.first { $0.path.joined(separator: " ") == name }
            #expect(syntax?.examples.isEmpty == false, "\(name)")
        }
    }
}

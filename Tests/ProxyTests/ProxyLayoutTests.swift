import Glibc
import Model
import Platform
import TestSupport
import Testing

@testable import Proxy

@Suite struct ProxyLayoutTests {
    private var table = ProxyTable()

    init() { table.set("a.test", tasks: ["t1"]) }

    @Test mutating func newServerIsEnabledBeforeTheFormerIsDisabled() {
        var layout = ProxyLayout(table, hasIPv6: true)
        table.set("a.test", tasks: ["t2"])
        #expect(
            layout.follow(table)
                == .init(
                    additions: [
                        "add server b0/1.t2.80 10.1.0.3:80 weight 256 pool-max-conn -1 pool-purge-delay 200ms",
                        "enable server b0/1.t2.80",
                    ],
                    removals: ["disable server b0/1.t1.80"]))
        table.set("a.test", tasks: ["t1", "t2"])
        #expect(layout.draining == ["t1": ["b0"]])
        #expect(layout.follow(table)?.additions == ["set weight b0/1.t1.80 256", "enable server b0/1.t1.80"])
        #expect(layout.follow(table) == .init())
    }

    @Test mutating func newRouteTakesASpareBackendAndARemovedOneIsNotReused() {
        var layout = ProxyLayout(table, hasIPv6: true)
        table.routes = [:]
        table.set("b.test", path: "/api")
        #expect(
            layout.follow(table)
                == .init(
                    additions: [
                        "add map routes.map https://b.test/api/ b1:s1:web",
                        "add map routes.map http://b.test/api/ secure:s1:web",
                    ],
                    removals: [
                        "del map routes.map http://a.test/", "del map routes.map https://a.test/",
                        "disable server b0/1.t1.80",
                    ]))
    }

    /// Set `WRITE_GOLDEN=1` to regenerate `haproxy.cfg`.
    @Test mutating func configurationIsTheGoldenOne() throws {
        table.listeners.trustedRanges = ["198.51.100.0/24"]
        table.set("a.test", path: "/admin", tasks: ["t2"]) {
            $0.options.allowedRanges = ["203.0.113.0/24"]
            $0.options.rateLimit = .init(requests: 10, seconds: 1)
            ($0.options.strippedPrefix, $0.options.canaryHeader) = ("/admin", .init("X-Canary", "}"))
        }
        table.routes["a.test/admin"]?.sleep = .asleep
        table.set("b.test") {
            $0.options.audience = .readers
            $0.options.hidesLogin = true
            $0.options.exemptPaths = ["/health"]
        }
        table.set("c.test") {
            $0.options.forwardAuth = .init(isSecure: false, host: "auth", port: 9091, target: "/verify")
            $0.options.rewrites = [.init(pattern: "^/a(.*)$", replacement: #"/b\1"#, status: nil)]
        }
        table.set("d.test") { $0 = WebRoute(tcpPort: 2222, port: 22) }
        let whole = ProxyLayout(table, hasIPv6: true).configuration
        // The spare backends follow.
        let text = String(whole.cut(bytes: "backend b5\n").before)
        let path = #filePath.replacing("ProxyLayoutTests.swift", with: "haproxy.cfg")
        if getenv("WRITE_GOLDEN") != nil { try Files.write(path, Array(text.utf8)) }
        #expect(text == (try Files.readText(path)))
    }

    @Test func optionsPortsPassthroughAndTooManyRoutesNeedAReload() {
        let changes: [(inout ProxyTable) -> Void] = [
            { $0.set("a.test") { $0.options.compresses = true } }, { $0.listeners.httpsPort = 8443 },
            { $0.set("b.test") { $0.tls = .passthrough } },
            { for number in 0...ProxyLayout.Limits.spares { $0.set("n\(number).test") } },
        ]
        for change in changes {
            var (layout, next) = (ProxyLayout(table, hasIPv6: true), table)
            change(&next)
            #expect(layout.follow(next) == nil)
        }
    }

    @Test mutating func routeWithAProblemKeepsRequestsFromTheWiderRoute() {
        table.set("a.test", path: "/admin", tasks: ["t1"]) { $0.problem = "its secret is missing" }
        let routes = ProxyMap.entries(for: table, ProxyLayout(table, hasIPv6: false).backends)[.routes]
        #expect(routes?["https://a.test/admin/"] == "closed:s1:web")
    }

    @Test(arguments: [(nil, [256, 256, 256]), (0, [0, 256, 256]), (20, [128, 256, 256]), (100, [256, 0, 0])])
    func canariesGetTheirShare(share: Int?, weights: [Int]) throws {
        var table = table
        table.set("a.test", tasks: ["c1", "t1", "t2"]) { $0.options.canaryShare = share }
        #expect(Backend.servers(of: try #require(table.routes["a.test"])).map(\.weight) == weights)
    }

    @Test(arguments: [(nil, [1, 256]), ("home", [256, 1]), ("third", [256, 256])] as [(String?, [Int])])
    func tasksOfTheOwnSiteGetNearlyAllRequests(site: String?, weights: [Int]) throws {
        var table = table
        table.set("a.test", tasks: ["t1", "t2"])
        var route = try #require(table.routes["a.test"])
        route.targets[0].site = "home"
        #expect(Backend.servers(of: route, at: site).map(\.weight) == weights)
    }

    @Test func usersTextIsOneWordWithoutSyntax() {
        #expect(HAProxyWord.literal("a 'b\"#\n$\\") == #"a\x20\x27b\x22\x23\x0a\x24\x5c"#)
        #expect(HAProxyWord.format("%[src]") == #"\x25\x25\x5bsrc\x5d"#)
        #expect(HAProxyWord.literal("") == #""""#)
    }

    @Test mutating func alertNamesTheRouteOrCertificateThatStopsHAProxy() throws {
        table.set("b.test", tasks: ["t2"])
        table.certificates = ["a.test": Base64Bytes([1]), "b.test": Base64Bytes([2])]
        let layout = ProxyLayout(table, hasIPv6: false)
        let lines = layout.configuration.split(separator: "\n", omittingEmptySubsequences: false)
        let number = try #require(lines.firstIndex { $0.contains("1.t2.80") }) + 1
        let culprits = layout.culprits(
            in: "[ALERT] parsing [/run/\(ProxyFiles.configuration):\(number)] : no\n"
                + "[ALERT] unable to load '\(ProxyFiles.certificate(of: "a.test"))'\n")
        #expect(culprits.routes == ["b.test"] && culprits.hosts == ["a.test"])
    }

    @Test mutating func messagesLeadFromEachTableToTheNext() {
        var (random, copy, former) = (Seeded(30), ProxyTable(), ProxyTable?.none)
        for round in 1...30 {
            table.revision += 1
            for _ in 0..<(round % 10 == 1 ? 400 : 5) {
                let host = "n\(Int.random(in: 0..<500, using: &random)).test"
                table.set(host, tasks: ["t\(round)"])
                table.certificates[host] = Base64Bytes([UInt8(round)])
                if Int.random(in: 0..<3, using: &random) == 0 {
                    (table.routes[host], table.certificates[host]) = (nil, nil)
                }
            }
            let messages = table.changes(since: round % 7 == 0 ? nil : former)
            for message in messages { copy.apply(message) }
            #expect(messages.firstIndex(where: \.isLast) == messages.count - 1)
            #expect(copy == table)
            former = table
        }
    }
}

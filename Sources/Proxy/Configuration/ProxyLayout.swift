import Model
import Platform

/// A table as one HAProxy worker has it: the files that the worker starts from, and the commands that take it to the next table. Pure.
struct ProxyLayout {
    /// Commands of HAProxy's runtime API. Everything new is there before anything old goes.
    struct Commands: Equatable {
        var additions: [String] = []
        var removals: [String] = []
    }

    enum Limits {
        /// HAProxy cannot add a backend at run time, so routes without options take spare ones.
        static let spares = 128
        /// Beyond these, a reload is quicker, or frees the memory of former servers.
        static let commands = 2_000
        static let retiredServers = 2_000
    }

    private(set) var table: ProxyTable
    /// The backends, by route ID. A backend never gets a second route, because requests of the first may still wait for it.
    private(set) var backends: [String: Backend] = [:]
    /// The backends in which a task was disabled and may still have requests, by task ID.
    var draining: [String: Set<String>] = [:]
    private var spares: ArraySlice<String>
    private var maps: [ProxyMap: [String: String]]
    private var retiredServers = 0
    private let shared: SharedSections

    /// - Parameters:
    ///   - table: with a certificate for `*`.
    ///   - hostNetwork: see `ProxyDirectory.hostNetworkName`.
    init(_ table: ProxyTable, hasIPv6: Bool, hostNetwork: String = ProxyFiles.hostNetwork) {
        self.table = table
        shared = SharedSections(table, hasIPv6: hasIPv6, hostNetwork: hostNetwork)
        for (id, entry) in table.routes.sorted(by: { $0.key < $1.key }) where entry.route.problem == nil {
            backends[id] = Backend(
                name: "b\(backends.count)", profile: .init(of: entry),
                servers: Backend.servers(of: entry, at: table.site))
        }
        spares = (backends.count..<backends.count + Limits.spares).map { "b\($0)" }[...]
        maps = ProxyMap.entries(for: table, backends)
    }

    // MARK: Files

    var configuration: String {
        let all = backends.sorted { $0.key < $1.key }.map(\.value) + spares.map { Backend(name: $0, profile: .init()) }
        return shared.text + all.map { $0.text(table.listeners) }.joined()
    }

    /// All that HAProxy reads at its start, by path.
    var files: [String: [UInt8]] {
        var texts = [ProxyFiles.configuration: configuration, ProxyFiles.script: ProxyScript.text]
        for (map, entries) in maps { texts[map.rawValue] = entries.map { "\($0) \($1)\n" }.sorted().joined() }
        // `*` sorts first.
        texts[ProxyFiles.certificateList] = table.certificates.keys.sorted().map { ProxyFiles.listEntry(of: $0) + "\n" }
            .joined()
        var files = texts.mapValues { Array($0.utf8) }
        for (host, pem) in table.certificates { files[ProxyFiles.certificate(of: host)] = pem.bytes }
        for backend in backends.values { files.merge(backend.pages) { $1 } }
        return files
    }

    /// The routes and the hosts of certificates that HAProxy's messages about a failed start point to.
    func culprits(in messages: String) -> (routes: [String], hosts: [String]) {
        let alerts = messages.lines.filter { $0.hasPrefix("[ALERT]") }
        let lines = configuration.split(byte: "\n", omittingEmptySubsequences: false)
        let sections = Set(
            alerts.compactMap { alert in
                let number = alert.cut(bytes: "\(ProxyFiles.configuration):").after.flatMap {
                    Int($0.prefix(while: \.isNumber))
                }
                return number.flatMap { lines.prefix($0).last { !$0.hasPrefix(" ") }?.words.last }
            })
        return (
            backends.filter { sections.contains($0.value.name[...]) }.keys.sorted(),
            table.certificates.keys.sorted().filter { host in
                alerts.contains { $0.cut(bytes: ProxyFiles.certificate(of: host)).after != nil }
            }
        )
    }

    // MARK: Commands

    /// Takes on the next table. Nil if that needs a reload; the layout is of no use then.
    mutating func follow(_ next: ProxyTable) -> Commands? {
        guard SharedSections(next, hasIPv6: shared.hasIPv6, hostNetwork: shared.hostNetwork) == shared,
            next.site == table.site
        else { return nil }
        var commands = Commands()
        followCertificates(next.certificates, &commands)
        for id in backends.keys.filter({ next.routes[$0]?.route.problem != nil || next.routes[$0] == nil }).sorted() {
            setServers([], of: id, &commands)
            backends[id] = nil
        }
        let changed = next.routes.filter { $0.value.route.problem == nil && table.routes[$0.key] != $0.value }
        for (id, entry) in changed.sorted(by: { $0.key < $1.key }) {
            if backends[id] == nil, let name = spares.popFirst() {
                backends[id] = Backend(name: name, profile: .init())
            }
            guard backends[id]?.profile == .init(of: entry) else { return nil }
            setServers(Backend.servers(of: entry, at: next.site), of: id, &commands)
        }
        followMaps(ProxyMap.entries(for: next, backends), &commands)
        table = next
        let isWorthwhile = commands.additions.count + commands.removals.count <= Limits.commands
        return isWorthwhile && retiredServers <= Limits.retiredServers ? commands : nil
    }

    private mutating func setServers(_ servers: [Backend.Server], of id: String, _ commands: inout Commands) {
        guard var backend = backends[id] else { return }
        var former = Dictionary(backend.servers.map { ($0.name, $0) }) { first, _ in first }
        for server in servers {
            let (name, old) = ("\(backend.name)/\(server.name)", former.removeValue(forKey: server.name))
            if old == nil, backend.retired.remove(server.name) == nil {
                commands.additions.append("add server \(name) \(backend.definition(of: server))")
            } else if old?.weight != server.weight {
                // A backend must never be left with weights of 0 alone.
                let command = "set weight \(name) \(server.weight)"
                if server.weight == 0, old != nil {
                    commands.removals.append(command)
                } else {
                    commands.additions.append(command)
                }
            }
            if old == nil { commands.additions.append("enable server \(name)") }
        }
        commands.removals += former.keys.sorted().map { "disable server \(backend.name)/\($0)" }
        backend.retired.formUnion(former.keys)
        for taskID in former.keys.compactMap(Backend.Server.taskID) {
            draining[taskID, default: []].insert(backend.name)
        }
        retiredServers += former.count
        backend.servers = servers
        backends[id] = backend
    }

    private mutating func followMaps(_ next: [ProxyMap: [String: String]], _ commands: inout Commands) {
        var removals: [String] = []
        for map in ProxyMap.allCases {
            let (old, new) = (maps[map] ?? [:], next[map] ?? [:])
            // The longest first, so that no request reaches a route that is to be shadowed.
            for (key, value) in new.filter({ old[$0.key] != $0.value }).sorted(by: { $0.key > $1.key }) {
                commands.additions.append("\(old[key] == nil ? "add" : "set") map \(map.rawValue) \(key) \(value)")
            }
            removals += old.keys.filter { new[$0] == nil }.sorted().map { "del map \(map.rawValue) \($0)" }
        }
        commands.removals = removals + commands.removals
        maps = next
    }

    private func followCertificates(_ next: [String: Base64Bytes], _ commands: inout Commands) {
        let (old, list) = (table.certificates, ProxyFiles.certificateList)
        for (host, pem) in next.filter({ old[$0.key] != $0.value }).sorted(by: { $0.key < $1.key }) {
            let (file, isNew) = (ProxyFiles.certificate(of: host), old[host] == nil)
            if isNew { commands.additions.append("new ssl cert \(file)") }
            // An empty line ends a command's payload. PEM ends with a line break.
            commands.additions += [
                "set ssl cert \(file) <<\n\(String(decoding: pem.bytes, as: UTF8.self))", "commit ssl cert \(file)",
            ]
            if isNew { commands.additions.append("add ssl crt-list \(list) <<\n\(ProxyFiles.listEntry(of: host))\n") }
        }
        for file in old.keys.filter({ next[$0] == nil }).sorted().map(ProxyFiles.certificate) {
            commands.removals += ["del ssl crt-list \(list) \(file)", "del ssl cert \(file)"]
        }
    }
}

extension ProxyTable {
    /// The ports of its routes for TCP, sorted.
    var tcpPorts: [UInt16] { routes.values.compactMap(\.route.tcpPort).sorted() }
}

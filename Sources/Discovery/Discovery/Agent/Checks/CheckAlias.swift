import Platform

/// How a service or a node stands, for checks that are an alias of it.
///
/// Source: Consul, agent/checks/alias.go.
enum CheckAlias {
    /// - Parameters:
    ///   - node: this node's name.
    ///   - catalog: for other nodes, and for tasks of the cluster.
    static func result(of alias: CheckDefinition, _ registry: LocalRegistry, node: String, _ catalog: Catalog)
        -> CheckResult
    {
        let isHere = alias.aliasNode.isEmpty || CatalogName(alias.aliasNode) == CatalogName(node)
        let service = CatalogName(exactly: alias.aliasService)
        if isHere, alias.aliasService.isEmpty || registry.services[service] != nil {
            let checks =
                registry.checks(of: LocalRegistry.node)
                + (alias.aliasService.isEmpty ? [] : registry.checks(of: service))
            return worst(
                checks.filter { !$0.definition.id.hasSameBytes(as: alias.id) }
                    .map { ($0.definition.name, $0.state.status, $0.state.output) })
        }
        let name = isHere ? node : alias.aliasNode
        let checks: [CatalogCheck]?
        if alias.aliasService.isEmpty {
            checks = catalog.node(named: name) == nil ? nil : catalog.checks(ofNode: name).filter(\.serviceID.isEmpty)
        } else {
            checks = catalog.instance(onNode: name, id: alias.aliasService)?.checks
        }
        guard let checks else {
            let what = alias.aliasService.isEmpty ? "Node \(name)" : "Service \(alias.aliasService)"
            return CheckResult(status: .critical, output: "\(what) could not be found on node \(name)")
        }
        return worst(checks.map { ($0.name, $0.status, $0.output) })
    }

    private static func worst(_ checks: [(name: String, status: CatalogCheck.Status, output: String)]) -> CheckResult {
        guard let worst = checks.max(by: { $0.status < $1.status }) else {
            return CheckResult(status: .passing, output: "No checks found.")
        }
        if worst.status == .passing { return CheckResult(status: .passing, output: "All checks passing.") }
        // Aliases of aliases would grow for ever.
        let output = CheckOutput.text(Array(worst.output.utf8), limit: 200)
        return CheckResult(status: worst.status, output: "Aliased check \"\(worst.name)\" failing: \(output)")
    }
}

/// The output of a check as text.
enum CheckOutput {
    /// No longer than the limit; bytes that are no text are replaced.
    static func text(_ bytes: [UInt8], limit: Int) -> String {
        let text = String(decoding: bytes.prefix(limit), as: UTF8.self)
        guard text.utf8.count > limit || bytes.count > limit else { return text }
        var short = String.UnicodeScalarView()
        var length = 0
        for scalar in text.unicodeScalars {
            length += UTF8.width(scalar)
            if length > limit { break }
            short.append(scalar)
        }
        // The last character may have lost its end.
        if bytes.count > limit, short.last == "\u{FFFD}" { short.removeLast() }
        return String(short)
    }

    /// A client's note, with Consul's remark if it was cut.
    static func note(_ text: String, of check: CheckDefinition) -> String {
        let limit = limit(of: check)
        let size = text.utf8.count
        return size <= limit
            ? text : "\(self.text(Array(text.utf8), limit: limit)) ... (captured \(limit) of \(size) bytes)"
    }

    static func limit(of check: CheckDefinition) -> Int {
        check.outputLimit > 0
            ? min(check.outputLimit, CheckRules.Limits.outputBytes) : CheckRules.Limits.outputBytes
    }
}

import APIClient
import HTTP
import Model
import Stacks

/// Prints the root of the cluster's authority for local names.
enum ProxyCA: Command {
    private static let endings = RouteHost.localEndings.map { ".\($0)" }.joined(separator: ", ")

    static let syntax = Syntax(
        path: ["proxy", "ca"], summary: "Print the root certificate for names such as shop.test",
        notes: ["Clients that trust it accept it only for names that end in one of these: \(endings)."],
        examples: [.init("clusterctl proxy ca > local-ca.pem", "Save it for 'curl --cacert local-ca.pem' or a browser")]
    )

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let read = { try await session.engine.fetch(ProxyDetail.self, ["cluster", "proxy"]).localRoot }
        if let root = try await read() { return session.console.write(root) }
        do { try await session.engine.call(.post, ["cluster", "proxy", "authority"]) } catch let error as EngineError
            where error.status == 403
        {
            // Only administrators may create the certificate authority.
        }
        guard let root = try await read() else {
            throw Failure(
                "the cluster has no certificate authority for local names yet",
                hint: "It is created with the first route that ends in \(endings).")
        }
        session.console.write(root)
    }
}

import APIClient
import Channels
import HTTP
import Model
import Platform

/// Issues, lists and revokes client certificates.
enum ManagerClientCertificate: Command {
    static let syntax = Syntax(
        path: ["manager", "client-certificate"],
        summary: "Create, list or revoke client certificates for the API over TCP",
        positionals: [
            .init("NAME", "Name of the client. Or 'ls', or 'revoke' with serial numbers or names", .many)
        ],
        options: [
            .value(
                "role", "ROLE",
                "admin or read-only. Read-only clients change nothing and see no secrets or tokens (default read-only)"),
            .value(
                "out", short: "o", "DIR",
                "Directory for ca.pem, cert.pem and key.pem (default: NAME in the current directory)"),
            .value("expiry", "DURATION", "Validity of the certificate (default 365d)"),
            .flag("force", short: "f", "Revoke a serial number even if the cluster does not know it"),
        ],
        notes: [
            "The private key is created on this machine and never sent. Managers reject a revoked certificate immediately and close "
                + "its connections. Workers that serve the API with '--tls-ca' do not check for revoked certificates."
        ],
        examples: [
            .init("clusterctl manager client-certificate jane --role admin --out jane/", "Create a certificate"),
            .init("clusterctl manager client-certificate ls", "List all certificates"),
            .init("clusterctl manager client-certificate revoke jane", "Revoke all certificates of jane"),
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        switch arguments.positionals[0] {
        case "ls": try await ClientCertificates.list(arguments, in: session)
        case "revoke": try await ClientCertificates.revoke(arguments, in: session)
        default: try await make(arguments, in: session)
        }
    }

    private static func make(_ arguments: Arguments, in session: Session) async throws {
        guard arguments.positionals.count == 1 else { throw arguments.usage("only one NAME can be given") }
        let name = arguments.positionals[0]
        let roles = ClientIdentity.Role.allCases.map(\.rawValue)
        let role = try arguments.choice("role", of: roles) ?? ClientIdentity.Role.readOnly.rawValue
        let folder = arguments.value("out") ?? name
        for file in ["ca.pem", "cert.pem", "key.pem"] where Files.exists("\(folder)/\(file)") {
            throw Failure("\(folder)/\(file) already exists", hint: "Use --out DIR to choose another directory.")
        }
        let key = PrivateKey.generate()
        let answer = try await session.engine.fetch(
            ClientCertificateAnswer.self, ["swarm", "client-certificate"], method: .post,
            json: ClientCertificateRequest(
                name: name, role: role, request: Base64Bytes(CertificateRequest(signedBy: key).der),
                validity: try arguments.nanoseconds("expiry")))
        do {
            try Files.createDirectories(folder, mode: 0o700)
            try Files.replace(folder + "/key.pem", with: key.pem, mode: 0o600)
            try Files.replace(folder + "/cert.pem", with: Array(answer.certificate.utf8), mode: 0o644)
            try Files.replace(folder + "/ca.pem", with: Array(answer.roots.utf8), mode: 0o644)
        } catch {
            throw Failure("\(folder): \(error.reason)")
        }
        let end = try Certificate(pem: Array(answer.certificate.utf8)).notAfter
        session.console.line(
            "Created a certificate for \(name) (\(role)) in \(folder), valid until \(end). Use it with:")
        session.console.line(
            "    clusterctl --host tcp://IP:PORT --tls \(folder) node ls\n"
                + "    docker --host tcp://IP:PORT --tlsverify --tlscacert \(folder)/ca.pem --tlscert \(folder)/cert.pem "
                + "--tlskey \(folder)/key.pem node ls")
    }
}

public import Platform

/// The certificate that the cluster has obtained for a host name, and its attempts to get the next one. The API never shows its keys.
public struct SiteCertificate: ClusterObject {
    /// A certificate with its key.
    public struct Issued: Codable, Sendable, Equatable {
        /// The chain and the key.
        public var pem: Base64Bytes
        /// The URL of the ACME directory; nil for the cluster's own authority.
        public var directory: String?
        public var notBefore: Timestamp
        public var notAfter: Timestamp
        /// A moment in the window in which the authority wants it renewed (RFC 9773); nil if it has named none.
        public var suggestedRenewal: Timestamp?

        public init(pem: [UInt8], directory: String?, notBefore: Timestamp, notAfter: Timestamp) {
            self.pem = Base64Bytes(pem)
            self.directory = directory
            self.notBefore = notBefore
            self.notAfter = notAfter
        }

        /// When the authority suggests, or else after two thirds of the lifetime.
        public var renewal: Timestamp { suggestedRenewal ?? notBefore + (notAfter - notBefore) * 2 / 3 }
    }

    /// An ACME order under way. It is stored so that the next leader completes it.
    public struct Order: Codable, Sendable, Equatable {
        public var url: String
        /// The URL of the account that placed it.
        public var account: String
        /// The key of the certificate to come, in PEM.
        public var key: Base64Bytes
        /// The key authorization that proxies answer a challenge with: its token, a dot and the account's thumbprint.
        public var answer: String?

        public init(url: String, account: String, key: [UInt8]) {
            self.url = url
            self.account = account
            self.key = Base64Bytes(key)
        }
    }

    /// The last attempt, if it failed.
    public struct Failure: Codable, Sendable, Equatable {
        public var message: String
        /// Attempts in a row that failed.
        public var count: Int
        /// Those of them that the authority has not counted, such as outages; nil for none.
        public var outages: Int?
        public var retryAt: Timestamp
        /// Where the name pointed, if its validation failed and none of the addresses is a node's.
        public var wrongAddresses: [String]?

        public init(message: String, count: Int, retryAt: Timestamp, wrongAddresses: [String]? = nil) {
            self.message = message
            self.count = count
            self.retryAt = retryAt
            self.wrongAddresses = wrongAddresses
        }
    }

    public static let table = "site-certificate"

    /// The host name.
    public var id: String
    public var version = ObjectVersion()
    public var createdAt: Timestamp
    public var updatedAt: Timestamp
    public var issued: Issued?
    public var order: Order?
    public var failure: Failure?

    public var name: String? { nil }

    public init(host: RouteHost, createdAt: Timestamp) {
        id = host.text
        self.createdAt = createdAt
        updatedAt = createdAt
    }

    enum CodingKeys: String, CodingKey {
        case id = "ID"
        case version = "Version"
        case createdAt = "CreatedAt"
        case updatedAt = "UpdatedAt"
        case issued = "Issued"
        case order = "Order"
        case failure = "Failure"
    }
}

/// The digests of the plans that a version of the generators makes: FNV-1a with 64 bits over the
/// canonical text.
///
/// A row is never changed. Whoever changes the bytes of plans raises `SeededGenerator.version` and
/// adds a row; the digests can be read off the failing test.
struct PlanDigests {
  /// The version of the generators.
  let version: Int
  /// The losing schedule with seeds 1 to 10, by workload.
  let losing: [String: [UInt64]]
  /// Seed 1 of every scenario of the library, with the scenario's own workload.
  let scenarios: [String: UInt64]
  /// Seed 1 of `StoredPlan.scenario`, which has every kind of step.
  let everyStep: UInt64

  /// All rows, the oldest first.
  static let table = [one, two, three]

  private static let one = PlanDigests(
    version: 1, losing: losingOfOne, scenarios: scenariosOfOne,
    everyStep: 0xfff65d779717040a)

  private static let losingOfOne: [String: [UInt64]] = [
    "queue": [
      0x4ee6e33bf902a990, 0x2148595be8008191, 0x0d3723004261fcec, 0x601fa88343e93f25,
      0x34252f717cb9bb15, 0xb55bb8164ee74005, 0x0375c4054f340d0f, 0x6e5319cf56ffb324,
      0xb3d1040de386fbaa, 0x2f34d33754a6cd34,
    ],
    "requeue": [
      0x5c268de73570819b, 0x19274cfacd4e4c2c, 0xef2f116e14a3decb, 0x4e93588cb50109e4,
      0xe8db0048d427dd0e, 0x31bd37c1eee4c524, 0x64cb987c03e7a610, 0x7cc44dff7b9b81a1,
      0x9e7ee85d57e8f1f5, 0xb85d35a8ff7aa1af,
    ],
    "dead-letter": [
      0x4e94acf54bb88bc2, 0x35bc309c659d0a43, 0x74465b5518a6879e, 0x1285dc3aa9493643,
      0xfada511fc18c75e3, 0xb8b101e9ece6b57f, 0x3ef655b19b1e3995, 0x9c73f9699d50e7ca,
      0x2beb4a146fa97298, 0x299964feab47ab02,
    ],
    "single-active-consumer": [
      0x38c3358695f37244, 0x70164782a576ce1b, 0x17713995f93304f8, 0x963d77b3eac36e1f,
      0x98f07802d1611121, 0x8bed6d27674020af, 0xd7725c73d48601ab, 0x3c3ad7de4a723176,
      0xfc6028e0f2f364ee, 0xf3ea862556e205e8,
    ],
    "lock": [
      0x98e4dff90ac1a6e3, 0x985c5bd9e8f6ccf4, 0x3e1dd72652a0b4f3, 0xe66064df8f3021cc,
      0x833827b6f77fb516, 0xc476f2e39bbb2a04, 0xfa3051dc51c783d8, 0x4ecdf0071cf28279,
      0x37b207ac2e8ce8dd, 0x00f61fe22612b037,
    ],
  ]

  private static let scenariosOfOne: [String: UInt64] = [
    "none": 0xa2f9efa3342935df,
    "losing": 0x4ee6e33bf902a990,
    "late-mirror": 0x174b0ac597427b58,
    "autoheal": 0xaa347b7447e20e00,
    "pause-minority": 0x99169b8604b3d744,
    "pause-leader": 0xffeb318c80246c65,
    "kill-leader": 0xa6cac06a4a167083,
    "kill-all": 0x584511fce5beebfe,
    "restart-leader": 0xa3a03407ef351f26,
    "kill-host": 0xe2f1b99caed1ab9d,
    "one-way": 0x83666e5a5cc8516d,
    "slow-links": 0x319552bb9157c3bd,
    "halves-5": 0x437092d5bd098e22,
    "bridge-5": 0xfe57979fa2f4dca4,
    "ring-5": 0x7db3d080fed8e19b,
    "reset-clients": 0x27cb74a657abe66b,
    "cut-clients": 0x6b5f49ae8f82cdb0,
    "transfer-leader": 0x0f35b644ab3f538d,
    "mirrors-under-load": 0x07e5c9a7657ac86e,
  ]

  /// Plans say what queues claim. Those of the lock were changed once within the version, to have a
  /// delivery limit: without it RabbitMQ 4.0 drops the lock after some seconds.
  private static let two = PlanDigests(
    version: 2, losing: losingOfTwo, scenarios: scenariosOfTwo, everyStep: 0xd4fb1dcc26104d36)

  private static let losingOfTwo: [String: [UInt64]] = [
    "queue": [
      0x6bd3792c99284f4c, 0x530a2ad0e11e1fa1, 0x4fc363d01ab0f214, 0xfcd81f30d099bcc9,
      0x66d7e79143da8db1, 0xb1e9dd765ad71415, 0x2121845842bd0487, 0x9db89504d7dc08e0,
      0xdd34367b01e02df6, 0x6808854e258bef70,
    ],
    "requeue": [
      0xf65d7715fa9a2edf, 0x30792e2542abed34, 0x6b44783caaa0ab53, 0x82dfdec2185a6cd8,
      0x4484977c14f4ad12, 0x9708e1e4d586b7ac, 0xfe154d23c4707d58, 0x38ea32c37dbe37ad,
      0x072bbe6df578d309, 0xb22c7a99f903a143,
    ],
    "dead-letter": [
      0x7fa3690d863012a5, 0xb435a4fdad09675e, 0x75c108ac18346c2d, 0xfa27c90597d5c31a,
      0xc654ca55a0902d64, 0x4f406e4bd2f8823e, 0x22a5a017b9cd23ce, 0xb0b649d5451423ef,
      0x671de0e56bfd7b8b, 0xfb6b2378b18d4afd,
    ],
    "single-active-consumer": [
      0x964597dbaa7633ca, 0x1e7487e00ad4f919, 0xa4f96582a4c2e1f6, 0x0bb1beda9c132c59,
      0x2d12cbf0d69aac33, 0xe80929b3cc6994c5, 0x80bcb1b5d7516fc5, 0xaed59d1c294241a8,
      0x8c3b7ad01b6ec510, 0xfb6524998bb9504a,
    ],
    "lock": [
      0xe9334d43703e44ca, 0xe8afa54057307761, 0x6d038ba39d39f3b6, 0xcf88e465e800ae59,
      0x2786735c166980a3, 0x8e75a0fba2b22495, 0x026cf6fee553ead5, 0x3c3f9d0a5ad14e48,
      0x1f454b6a058fb810, 0x1aff2352520124aa,
    ],
    "tasks": [
      0xb0f9f489b8b40bc2, 0xa06d67e7fb5f6a67, 0xdea1c84d00ba3066, 0x27b215cb835eb2f7,
      0x94825007b02d55c3, 0xab98ff76a5367fab, 0xac39cd6578824a1d, 0x808d9a1f520b4fd6,
      0x7d49551de18f1128, 0x6b0141444ce88e42,
    ],
    "linearizable": [
      0xea3ddcb07e039eae, 0xb73ce2d9acf72425, 0x45e925cbfe6f84aa, 0x9358c1b8db17ca55,
      0x7c0339f03df6467f, 0xace012f5d298b281, 0xce9cd16d28b0f4e9, 0xdc0f353fdf295aa4,
      0x7f5d42379cd99544, 0xffaf84d07a8d7dae,
    ],
    "push-poll": [
      0x19cc4bda401a22e3, 0x15cfa83a4da6970c, 0x44ad5fb75ed29c33, 0x248efa98c85f7c64,
      0xcee06f86bea7901e, 0x621b372c680f35ec, 0x38990b1cc93428e0, 0xa290ff6339506289,
      0x9d26339da07911ad, 0x17626b2b6c17d4d7,
    ],
    "consumer-churn": [
      0x120e6b6d34d0d417, 0x1bfed19dbe1b169c, 0x8bb806e7438d166b, 0x42a0d84f1633cd80,
      0x630b67035bce3502, 0xf0677ab0bfd9098c, 0xf6096dc91fedb748, 0xcc616e0de562477d,
      0x9fd472b50be8c231, 0x1cc22129f5038dfb,
    ],
    "fan-out": [
      0x0bf172263612af81, 0x5df8d83b7a673f62, 0x902ecca143207009, 0x6aa512e3000bb006,
      0x527c3fa69246e148, 0x25f2407df75e9002, 0xa766cbaa689473aa, 0x90d7463a531a77bb,
      0xc7515a80847bd137, 0x136c4c06c66e43e9,
    ],
    "routing": [
      0x33f099d6dfca0b24, 0x2b49332185f85d21, 0xf03db49fb8de40e0, 0xbd76a7fdf0870ed5,
      0x3bf09cfd499155b9, 0x68743e338b5ec05, 0xa14545fbadc8054b, 0xc92b28f92861b894,
      0x35b957cc5c733a9e, 0x5842a3a253e3d548,
    ],
    "queue-churn": [
      0xdf84057b277bc22a, 0xaf38766cd22e93ab, 0x6e3009d764508b3e, 0xe3a247b50ee002c3,
      0x6375db42140ff56b, 0xc2ac04153ca66057, 0x76c340ecc9ad4035, 0x33026b54adae7fba,
      0xaf120c58252760c0, 0x6a55220dd140a9ea,
    ],
  ]

  private static let scenariosOfTwo: [String: UInt64] = [
    "none": 0x5f66c1bac6fae270,
    "losing": 0x6bd3792c99284f4c,
    "split-brain": 0xce60345946f2c297,
    "late-mirror": 0x803b02fdf720dd22,
    "autoheal": 0x5c1be10d38c07f04,
    "pause-minority": 0x87b9a2f0c8dc2470,
    "reconnect-minority": 0x07758ebaa87844a3,
    "pause-leader": 0x86245450c9ca519d,
    "kill-leader": 0x1b769c72d5beb447,
    "kill-all": 0x3b6aab72a5849122,
    "restart-leader": 0x624505ba82addcbe,
    "rolling-upgrade": 0x321755f962199a19,
    "cold-upgrade": 0x0cf3f37bcaabdc08,
    "flapping": 0x80b296a4fa2c7c3e,
    "flapping-elections": 0x718225111262c9d6,
    "leader-change-while-down": 0x2a343e1931350e4f,
    "many-consumers": 0xd81e324d9a9b3703,
    "kill-host": 0x04dc355fc5641729,
    "one-way": 0xd7995628646b7ff1,
    "slow-links": 0xf070df1ae1293881,
    "halves-5": 0x6e0f2c81a5af1aea,
    "bridge-5": 0xdbef4f5b643e3d74,
    "ring-5": 0xf3b1cffc5df55e6b,
    "reset-clients": 0x00763b518529f2b7,
    "cut-clients": 0x1cdf60d830bba34c,
    "transfer-leader": 0x60aa4152e05ed805,
    "mirrors-under-load": 0xfb8afe5f2e783020,
    "named-mirrors": 0x85c68ebf567dc933,
    "fan-out": 0xbf321ded52a42349,
    "queue-churn": 0x6fabed25e87825b0,
    "consumer-churn": 0x034ec5b8b97fcd17,
    "power-loss": 0xfb5310bc76fece19,
    "power-loss-one": 0x50a1f5bae2432241,
    "slow-disk": 0x981eebc7b6d1693d,
    "disk-full": 0xe40dc9b46e9c4f50,
    "maintenance": 0x521b5ff12932b097,
    "membership": 0x56d1bbbdfb07d81e,
    "alarms": 0x2949ccd8704b197f,
    "replace-node": 0xad61982df70f24bc,
    "node-lost": 0x5ff11f468b403bec,
    "uncommitted-tail": 0xa88142e8948acb45,
    "remove-during-upgrade": 0xd99b91c2c7f44973,
    "same-leader-again": 0x36b17f166262d05b,
    "surviving-consumer": 0xa3eb327c48dd6c42,
    "slow-publisher": 0x4abe5468a9202f9b,
    "resubscribe": 0x6e5574194bb65dfe,
    "consumer-priority": 0x9b8d6ec2b1a9ee3e,
    "full-queue-failover": 0x40d59f0561091903,
    "drain-master": 0x94a52ca9331ddd4b,
    "cut-while-resuming": 0xca3eb0b2e498ae2a,
    "reset-peers": 0x9a07a221ea6ab364,
    "clock-skew": 0x5aa548ff1026eadc,
    "corrupt-one": 0x52fc4587d8255b30,
    "packet-loss": 0xddd630f55cac6aff,
    "stream-resend": 0x175c2a030a635213,
    "stream-sequence-gap": 0x95576d01ff0e5e31,
    "stream-lost-listener": 0x675bbb417a595dd4,
    "stream-election": 0x5f9fe5ad6e0e2f43,
    "stream-replica-removed": 0xce11ae518d1aebad,
    "sibling-unbind": 0xa95baee5ec660518,
    "exclusive-partition": 0x7a9ff809c386a5fd,
    "stream-leader-removed": 0xed5b2505a03dbfcb,
  ]

  /// The dead-letter workload requires `at-least-once` of every source, deadlines grow with the net
  /// tick time, and some scenarios no longer depend on a short one or on a high rate.
  private static let three = PlanDigests(
    version: 3, losing: losingOfThree, scenarios: scenariosOfThree, everyStep: 0xd5455555c178146d)

  private static let losingOfThree: [String: [UInt64]] = [
    "queue": [
      0xbb385b705e1b3123, 0x7e63869221fb9ff6, 0x8a59133626621487, 0x4588e7fb8d7f74fa,
      0xb6af8d30b3936e56, 0x3cd523de2ca77f36, 0x6d1f1547a4acc324, 0x52a600bf6c6d37ff,
      0xfe9791cf347130dd, 0x75706ac8b47a7017,
    ],
    "requeue": [
      0x93911eb153ea0dba, 0x465ad3076adf02a5, 0xfb72cd45d64ed08e, 0x00239c3718851075,
      0xbacb72ae9455ddeb, 0xf72ed9b701c26031, 0xff32e8e392976f35, 0x25b6ccd013138fd4,
      0xcac7192112f6b8c0, 0x5c7715964d6a495a,
    ],
    "dead-letter": [
      0x4f176e5adeabf670, 0xd13da247ff0ed50f, 0x6e98194b3bb14590, 0xc1f4b814ea9f1e07,
      0xf09e32b53975bf95, 0x740a6d98c94a82a3, 0x576fb7ccced81b6b, 0x743f5bef87014cf6,
      0x083855be1a6c798a, 0x45d0eefc2eb78f74,
    ],
    "single-active-consumer": [
      0xde5801fa37f61bab, 0x76bee1c9ca1f8d64, 0xc173e74146ef2edf, 0x029be14c54687848,
      0x69c8340ce4b075f6, 0xe0f4608fcc05e504, 0x7c96934925f94624, 0x5e25927378d1f625,
      0x0d0f63002a6b71a5, 0x4ab86396d56aa09f,
    ],
    "lock": [
      0x2058bd8c79261e33, 0xfb4bb074db59d844, 0x4b298aef39820367, 0x3295b301b0198860,
      0xdc9ac186c13faa3e, 0xf2fe5b1e56b6362c, 0xbcb0191510b49a6c, 0xd61531276a3b466d,
      0x55d53d395306706d, 0xbe1f13fb28509487,
    ],
    "tasks": [
      0x1ec14e7ffd5361f1, 0xb70c51a396c0936c, 0xa92cbdf481cab349, 0x5d53f08a2ce73c00,
      0xa0720dcc028681f0, 0xa76ed60fe7311304, 0xc373e780ae191f52, 0xa32d9b70ba04b415,
      0x8afebf52badfe6d7, 0x6a307b065c0825f9,
    ],
    "linearizable": [
      0x6da55deb0d5cd6ef, 0xfa51f5e14d27e6d0, 0x67cf4aae997c4943, 0x1656c1cec6861b44,
      0x6578d5ab6ef51952, 0x37feab2470d2e960, 0x8c5436d14e5a7fc8, 0x0e2acffd0d9f1f51,
      0xfdf20ff77018f3a9, 0xb615e909b0d722b3,
    ],
    "push-poll": [
      0x0b2ee62de84d2c52, 0x939afe258175fdb1, 0xbdb5ed76abf8f552, 0x1ee4f92170fdc26d,
      0x07c0112ce862b60b, 0x4e6ca39694be925d, 0x2eb7a391dee71b99, 0x6fae79abfd0bbf74,
      0x8eacdf60c4aa3b28, 0x7381adb54f9db272,
    ],
    "consumer-churn": [
      0xd289119f5ed32a62, 0x2a52b8ea7ae73edd, 0x1b0080f62d9ff73e, 0x3dfbe130d3cd4165,
      0xca7b4bdf635148cb, 0xeb90b8bc9cf3bf01, 0xb17d9ee2895ee2ed, 0x87eec52bb5af2b3c,
      0xcd5b717d65306d98, 0x4bca4dd22f535162,
    ],
    "fan-out": [
      0x1268c269294c8880, 0xab3d9e2e29672967, 0x7452b9bf6a6d7758, 0xf43d9060149b060f,
      0x2542c93bc2386cbd, 0x3a37dc63d08b5d23, 0xfcea03b7bcca497b, 0x61104267ee7bb876,
      0x0f99df49c514e9aa, 0x21c4174fda77e6e4,
    ],
    "routing": [
      0x817b892dc37999e3, 0xe65cb174852da40e, 0x4cfc0c607b01fff3, 0xfdead78cbc8fe5e6,
      0xd479679f98cbf9e6, 0x8e201540f0eff3ee, 0xc3e8042c0f345688, 0x50bc9971baf73333,
      0x628e3d1689b006bd, 0x689602428558b677,
    ],
    "queue-churn": [
      0xa2b79607e42560ad, 0xb96f5eab0aaa5f94, 0xe9c6811d3bc3c125, 0xd1d714e3727c3ae8,
      0x4888c6ec837cc08c, 0xab96b2d64ab72d7c, 0xd7bdd7bdb08a9d26, 0x4b2227ac6d66443d,
      0x350605d9243cf203, 0x317613f9594cfb45,
    ],
  ]

  private static let scenariosOfThree: [String: UInt64] = [
    "none": 0xaddebe84359d80af,
    "losing": 0xbb385b705e1b3123,
    "split-brain": 0x1efd039238c67006,
    "late-mirror": 0xf8924c9409b66ee5,
    "autoheal": 0x95bfd8e132ad8d05,
    "pause-minority": 0x60ed37ee2b56f381,
    "reconnect-minority": 0xe3d80e2076c0b80c,
    "pause-leader": 0x505be717c2249c0c,
    "kill-leader": 0x3bb0721d57c1ad2e,
    "kill-all": 0xd1741fd321483d81,
    "restart-leader": 0xcfbdcb116248c5a1,
    "rolling-upgrade": 0x9322c9790e07d34e,
    "cold-upgrade": 0x8705b417038b4dfd,
    "flapping": 0x0318c844b312cce3,
    "flapping-elections": 0x7705c4a59d27badd,
    "leader-change-while-down": 0x1f5959efc3439682,
    "many-consumers": 0xceebb220f67fa9c4,
    "kill-host": 0x59cc9683d9bc5c7a,
    "one-way": 0x86d1ebcf22a8e9cc,
    "slow-links": 0xe2a81449e6e77b74,
    "halves-5": 0xc456e00ce692100b,
    "bridge-5": 0xe54a47a84d746579,
    "ring-5": 0x8f24253075402a34,
    "reset-clients": 0x48a80b68187bde44,
    "cut-clients": 0x9e77df5c6754a03b,
    "transfer-leader": 0x8f1e75dde380459e,
    "mirrors-under-load": 0x28beb215654fe2d2,
    "named-mirrors": 0x2c76109d25f58a4e,
    "fan-out": 0x1d3365cc939fb498,
    "queue-churn": 0xdb1f16b3f0bb7519,
    "consumer-churn": 0xef7e62f63c087210,
    "power-loss": 0xa205e590ed67c9d8,
    "power-loss-one": 0xfcabadad0b611324,
    "slow-disk": 0xda1f8a6931282da6,
    "disk-full": 0x8ee13935135cc351,
    "maintenance": 0xdb2d1477aac2d5d6,
    "membership": 0xa15eccf766092a9d,
    "alarms": 0xd1a3b4f6336ad400,
    "replace-node": 0xbba89ba1f6932a0b,
    "node-lost": 0x37eecca662ee716f,
    "uncommitted-tail": 0x0b9131cc1d69efe0,
    "remove-during-upgrade": 0xfef8236f8df446f8,
    "same-leader-again": 0x55b588aabb2e4da6,
    "surviving-consumer": 0xda45f88d2957fe1f,
    "slow-publisher": 0x353d411aa36b2b78,
    "resubscribe": 0xcde3dd71ab9f16e3,
    "consumer-priority": 0xeb0d6b7b43bfddc7,
    "full-queue-failover": 0xb0eac224cb949fc2,
    "drain-master": 0xa32e613a43fe7fc4,
    "cut-while-resuming": 0xaf7f9698b2972b65,
    "reset-peers": 0xd33c188cc37d09ad,
    "clock-skew": 0x0ef6ffd54f032a15,
    "corrupt-one": 0xd65a6d14b2c53607,
    "packet-loss": 0xc1743c347298c424,
    "stream-resend": 0xef3bbdf9b9231e6c,
    "stream-sequence-gap": 0x316bfc3ab5ed3d11,
    "stream-lost-listener": 0x0249721e3a088985,
    "stream-skipped-offsets": 0x982987ed3738996f,
    "channel-late-reply": 0x1b7d9b09b5ae0f21,
    "stream-election": 0xb842763c515b20b0,
    "stream-replica-removed": 0xd13fa81b6e3495ae,
    "sibling-unbind": 0xb710004a8e592279,
    "exclusive-partition": 0x7660829b8ed8fc04,
    "stream-leader-removed": 0xd7437151344497e8,
    "application": 0x2fbe33a9e3a43c64,
    "deposed-leader": 0x6e6d9e8c573030fe,
    "split-vote": 0x75d28e624b6931e8,
    "unsynced-majority": 0x6eba20b59a3a5763,
    "snapshot-unacked": 0x776ff6dbd479f57a,
    "changed-members": 0x933aeed542f50e85,
    "no-local-replica": 0x94c348b4d23b1b36,
    "failovers": 0x08a096448f74ff10,
    "lost-deliveries": 0x4a1d55d47c8d6b09,
  ]
}
